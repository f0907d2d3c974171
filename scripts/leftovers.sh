#!/usr/bin/env bash
# leftovers.sh COMMAND...: runs tests, and fails also where they have left files in the source tree: tests write in
# temporary folders. Counterexamples under testdata are meant to stay; bin/ is built.
set -uo pipefail
cd "$(dirname "$0")/.."
began=$(mktemp)
trap 'rm -f "$began"' EXIT
"$@"
status=$?
if ! git rev-parse --is-inside-work-tree >/dev/null 2>&1; then
	echo "leftovers.sh: not a git checkout; skipping the check for files left by tests" >&2
	exit $status
fi
# find reads the time of a symbolic link itself, whose target may be a directory of the source.
left=$(git ls-files -z --others -- . ':!/bin' ':!**/testdata/**' |
	xargs -0 -r bash -c 'find "${@/#/./}" -prune -newer "$0"' "$began" | sed 's|^\./|  |')
if [ -n "$left" ]; then
	echo "leftovers.sh: the tests left files in the source tree; they must write in t.TempDir():" >&2
	echo "$left" >&2
	exit 1
fi
exit $status
