# shellcheck shell=bash
# Sourced by .ci/run, ci-full.sh and bench-all.sh. Runs named steps, each even if an earlier one has failed, and reports failures last, so that a log
# whose beginning was cut still shows them.

step_logs=$(mktemp -d)
trap 'rm -rf "$step_logs"' EXIT
failed_steps=() step_results=()

# step NAME COMMAND... runs a command, and records its result and time.
step() {
	local name=$1 began=$SECONDS result=passed line
	shift
	echo "=== $name: $*"
	if ! (set -o pipefail && "$@" 2>&1 | tee "$step_logs/$name"); then
		result=FAILED
		failed_steps+=("$name")
	fi
	line=$(printf '%-16s %s %5d s' "$name" $result $((SECONDS - began)))
	step_results+=("$line")
	echo "=== $line"
}

# failure_output LOG prints gotestsum's summaries of failures, or else the end of the log. Of a long failure it keeps both ends: a
# property test or a panic names the cause first, and other tests last.
failure_output() {
	if ! grep -Eq '^=== (Failed|Errors)$' "$1"; then
		tail -n 150 "$1"
		return
	fi
	awk -v keep=75 '
		function flush(i) {
			for (i = 1; i <= n; i++)
				if (i <= keep || i > n - keep) print line[i]
				else if (i == keep + 1) print "[" n - 2 * keep " lines omitted]"
			n = 0
		}
		/^=== (Failed|Errors)$/ { summary = 1 }
		/^=== FAIL: / { flush() }
		summary { line[++n] = $0 }
		/^DONE [0-9]/ { summary = 0 }
		END { flush() }' "$1"
}

# finish_steps prints the results and then the failures. It fails if a step has failed.
finish_steps() {
	local name
	echo "=== results after $SECONDS s"
	printf '%s\n' "${step_results[@]}"
	[ ${#failed_steps[@]} != 0 ] || return 0
	for name in "${failed_steps[@]}"; do
		echo "=== output of the failed step $name"
		failure_output "$step_logs/$name"
	done
	echo "FAILED: ${failed_steps[*]}"
	return 1
}
