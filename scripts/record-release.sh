#!/usr/bin/env bash
# record-release.sh COMMIT: records the public interfaces of the release at COMMIT in
# internal/test/compat/testdata/VERSION. The tests of that package compare every later build with them.
set -euo pipefail
[ $# = 1 ] || { echo "usage: scripts/record-release.sh COMMIT" >&2; exit 2; }
cd "$(dirname "$0")/.."
commit=$(git rev-parse --verify "$1^{commit}")
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
git archive "$commit" | tar -x -C "$tree"
version=$(cat "$(find "$tree/internal" -name VERSION)")

# Release 0.1.0 cannot print its commands and flags. Add that request, which changes none of them.
if [ "$version" = 0.1.0 ]; then
	cp "$(git ls-files '*/command/describe.go')" "$tree/internal/command/"
	(
		cd "$tree/internal/command"
		awk '{ print } /root.SetErr\(s.Err\)/ { print "if First(args) == describeRequest { return root, describe(s.Out, root) }" }' command.go >patched
		mv patched command.go
	)
fi

# A new release starts with the inputs of the previous one. Recording fails until they cover all routes, tables and keys of feeds.
baselines=internal/test/compat/testdata
mkdir -p "$baselines/$version"
for input in requests.txt tables.txt feeds.ini feeds.map feeds.sql tokens.txt catalog.yaml; do
	previous=$(printf '%s\n' "$baselines"/*/$input | sort -V | tail -n 1)
	[ -e "$baselines/$version/$input" ] || cp "$previous" "$baselines/$version/"
done
make -s clients/typescript/node_modules/.package-lock.json
echo "$commit" >"$baselines/$version/commit.txt"
KAMAITACHI_TEST_STRICT=1 go test -count=1 ./internal/test/compat -run '^TestRelease' -typescript -record "$version" -tree "$tree"
