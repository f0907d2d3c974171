#!/usr/bin/env bash
# upgrade.sh COMMIT: tests this version against the nodes, gateway, feeder, CLI and Go SDK of the previous release, which COMMIT is.
# It needs the git history, PostgreSQL, MariaDB and nats-server, and keeps what it builds in bin/test.
set -euo pipefail
cd "$(dirname "$0")/.."
from=$(git rev-parse -q --verify --short=8 "${1:?usage: $0 COMMIT}^{commit}") ||
	{ echo "$0: commit $1 is not in this clone; fetch the full history" >&2; exit 1; }
old=$(scripts/other-build.sh "$from")

sdkclient=cmd/internal/e2e/testdata/sdkclient
sdk=$PWD/bin/test/sdkclient-$from-$(git hash-object "$sdkclient/main.go" | cut -c1-8)
if [ ! -x "$sdk" ]; then
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	git archive "$from" | tar -x -C "$work"
	cp "$sdkclient/main.go" "$work/$sdkclient"
	(cd "$work" && CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$sdk" "./$sdkclient")
fi

read -ra go_test <<<"${GO_TEST:-go test -v} -vet=off -count=1 -timeout 15m"
"${go_test[@]}" ./cmd/internal/e2e -run 'RollingUpgrade|MastersOfBothVersions|SnapshotsPassBetweenVersions' -old "$old" -old-sdk "$sdk"
KAMAITACHI_TEST_STRICT=1 "${go_test[@]}" ./cmd/internal/e2e/feeds -run 'RollingUpgrade|UpgradeKeepsStoredIDs|HeldUpgradeReturns' -old "$old"
