#!/usr/bin/env bash
# upgrade.sh COMMIT: tests this version against the nodes, gateway, CLI and Go SDK of a commit, and against the oldest supported CLI.
# It needs the git history, PostgreSQL, MariaDB and nats-server, and keeps what it builds in bin/test.
set -euo pipefail
cd "$(dirname "$0")/.."
release=c4584d39 # 0.1.0, the first commit whose Go API later versions keep
sharded=42ef8975 # 0.2.0, the first release with shards, feeds and watches
configured=e88370de # 0.3.0, the first release with feed -config
oldest=89bf829
sdkclient=cmd/internal/e2e/testdata/sdkclient
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p bin/test

# build COMMIT PACKAGE FILE builds a package in the source of a commit, unless FILE exists.
build() {
	[ -x "$3" ] && return
	if [ ! -d "$work/$1" ]; then
		mkdir "$work/$1"
		git archive "$1" | tar -x -C "$work/$1"
		mkdir -p "$work/$1/$sdkclient"
		cp "$sdkclient/main.go" "$work/$1/$sdkclient"
	fi
	(cd "$work/$1" && CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$3" "./$2")
}

for commit in "${1:?usage: $0 COMMIT}" $release $sharded $oldest; do
	git cat-file -e "$commit^{commit}" || { echo "$0: commit $commit is not in this clone; fetch the full history" >&2; exit 1; }
done
from=$(git rev-parse --short=8 "$1")
old=$PWD/bin/test/kamaitachi-$from
build "$from" cmd/kamaitachi "$old"
build $oldest cmd/kamaitachi "$PWD/bin/test/kamaitachi-$oldest"
flags=(-old "$old" -oldest-cli "$PWD/bin/test/kamaitachi-$oldest")
tests='RollingUpgrade|OldestCLI'
if git merge-base --is-ancestor $release "$from"; then
	sdk=$PWD/bin/test/sdkclient-$from-$(git hash-object "$sdkclient/main.go" | cut -c1-8)
	build "$from" $sdkclient "$sdk"
	flags+=(-old-sdk "$sdk")
	tests+='|SnapshotsPassBetweenVersions'
	git grep -q FeatureJoin "$from" -- protocol || tests+='|JoinWaitsForTheUpgrade'
	git grep -q FeatureSettings "$from" -- protocol || tests+='|SettingsWaitForTheUpgrade'
	git grep -q FeatureFormulas "$from" -- protocol || tests+='|DefinitionsWaitForTheUpgrade'
	git grep -q FeatureUndo "$from" -- protocol || tests+='|UndoWaitsForTheUpgrade'
	git grep -q OpFeed "$from" -- protocol || tests+='|FeedsWaitForTheUpgrade'
	git grep -q FeatureShareCounts "$from" -- protocol || tests+='|ShareCountsWaitForTheUpgrade'
	git grep -q FeatureMarketZone "$from" -- protocol || tests+='|MarketZoneWaitsForTheUpgrade'
	git grep -q FeatureFreshFormulas "$from" -- protocol || tests+='|FreshFormulaWaitsForTheUpgrade'
	git grep -q FeatureCalendars "$from" -- protocol || tests+='|CalendarsWaitForTheUpgrade'
	! git grep -q FeatureCalendars "$from" -- protocol || git grep -q PutChangeTimes "$from" -- server/store || tests+='|ChangeTimesKeepTheWayBack'
	git grep -q FeatureLocalMidnights "$from" -- protocol || tests+='|MigrationWaitsForTheUpgrade'
	git grep -q FeatureFilters "$from" -- protocol || tests+='|OlderNodesRejectAdjustedFiltersAndTagDates'
	if git merge-base --is-ancestor $sharded "$from"; then
		git grep -q FeatureTableImports "$from" -- protocol || tests+='|StepsInClusters'
	fi
else
	echo "$from is older than 0.1.0: its Go SDK and the exchange of snapshots are not tested"
fi
read -ra go_test <<<"${GO_TEST:-go test -v} -vet=off -count=1 -timeout 15m"
"${go_test[@]}" ./cmd/internal/e2e -run "$tests" "${flags[@]}"
if git merge-base --is-ancestor $sharded "$from"; then
	flags=(-old "$old")
	git grep -q FeatureShareCounts "$from" -- protocol || flags+=(-old-lacks-shares)
	git grep -q hiddenFormat "$from" -- server/store || flags+=(-old-lacks-hiding)
	tests=RollingUpgrade
	if git merge-base --is-ancestor $configured "$from"; then
		tests+='|UpgradeKeepsStoredIDs|HidingWaits|HeldUpgradeReturns'
		flags+=(-old-release "$(git show "$from:internal/base/version/VERSION")")
	fi
	KAMAITACHI_TEST_STRICT=1 "${go_test[@]}" ./cmd/internal/e2e/feeds -run "$tests" "${flags[@]}"
fi
