#!/usr/bin/env bash
# ci-full.sh [PART...]: runs the suites that are too long for .ci/run; all of them by default. -list names the parts.
# Each part installs what it needs, and takes at most 30 minutes on two cores.
set -euo pipefail
cd "$(dirname "$0")/.."

readonly parts=(tests-server tests-commands tests-ingest tests-libraries invariants
	race-{engine,server,commands,ingest,programs-{1..3},clusters,feeds-{1..3},faults,libraries}
	histories-{1..4} upgrade feeds example torture freshness replay alerts simulation torture-mutants simulation-mutants python windows arm deploy release fuzz)
readonly budget=$((30 * 60))

readonly not_libraries='/kamaitachi/(server|cmd)(/|$)'

# Each of these takes a pattern of packages, and a regular expression of those to leave out.
packages() { go list "$1" | grep -Ev "${2:-^$}" | paste -sd ' ' -; }
all_cases() { make test-all SHORT= TIMEOUT=60m PKG="$(packages "$@")"; }
# The race detector slows tests tenfold, so they draw only as many cases as in make test.
race() { make race LONG=1 TIMEOUT=60m PKG="$(packages "$@")"; }

# race_third N PACKAGE runs every third test of a package, from the Nth on.
race_third() {
	local tests
	tests=$(grep -ho '^func Test[[:alnum:]_]*' "$2"/*_test.go | LC_ALL=C sort -u | awk -v n="$1" 'NR % 3 == n % 3 { print $2 }' | paste -sd '|' -)
	make race LONG=1 TIMEOUT=60m PKG="-run '^($tests)\$\$' $2"
}

part() {
	case $1 in
	tests-server) all_cases ./server/... ;;
	tests-commands) all_cases ./cmd/... /e2e/manual ;; # .ci/run runs all of the manual
	tests-ingest) all_cases ./ingest/... ;;
	tests-libraries) all_cases ./... "$not_libraries|/test/torture$" ;;
	race-engine) race ./server/engine/... ;;
	race-server) race ./server/... /server/engine ;;
	race-commands) race ./cmd/... /e2e ;;
	race-ingest) race ./ingest/... ;;
	race-programs-*) race_third "${1##*-}" ./cmd/internal/e2e ;;
	race-clusters) race ./cmd/internal/e2e/... '/e2e(/feeds|/manual)?$' ;; # the manual builds its programs as users do
	race-feeds-*) race_third "${1##*-}" ./cmd/internal/e2e/feeds ;;
	race-faults) make race LONG=1 TIMEOUT=60m PKG='-p 1 ./internal/test/torture ./internal/test/disktest' ;;
	race-libraries) race ./... "$not_libraries|/test/(torture|disktest)$" ;;
	invariants) make invariants SHORT= TIMEOUT=60m ;;
	histories-*) make histories CHECKS=250 ;; # each draws its own
	upgrade) make upgrade ;;
	feeds) scripts/feed-tests.sh ;;
	example) PATH="$PATH:$linters/bin" make example-test ;; # Node.js may come with the linters
	torture) make -k soak torture ROUNDS=20 ;;
	freshness | replay | alerts | deploy) make "$1" ;;
	simulation) make simulation MINUTES=10 ;;
	python) make -k python-frames wheels-test ;;
	release) make -k image-test release vet-others ;;
	*-mutants) make "$1" ;;
	windows | arm) make "$1-test" ;;
	fuzz) make fuzz FUZZTIME="${FUZZTIME:-1m}" BUDGET=$((budget - 120)) ;; # the rest is for the last target
	esac
}

if [ "${1:-}" = -list ]; then
	printf '%s\n' "${parts[@]}"
	exit
fi
[ $# != 0 ] || set -- "${parts[@]}"
for name; do
	[[ " ${parts[*]} " == *" $name "* && $name != *' '* ]] || { echo "$0: unknown part \"$name\"; the parts are: ${parts[*]}" >&2; exit 2; }
done

. .ci/setup
. scripts/steps.sh
for name; do
	began=$SECONDS
	step "$name" part "$name"
	[ $((SECONDS - began)) -le $budget ] || echo "WARNING: $name took over $budget s. Unless the machine was busy, split it."
done
finish_steps
