#!/usr/bin/env bash
# check.sh COMMIT: lints and tests what has changed since the merge base with COMMIT. `make check` calls it.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh

affected=$(go run ./internal/test/affected "${1:?usage: $0 COMMIT}")
selected() { sed -n "s/^$1 //p" <<<"$affected" | paste -sd ' ' -; }
changed=$(selected changed)
importers=$(selected importer)
linters=$(selected linter)
echo "Packages changed since $1: ${changed:-none}. Their importers: $(wc -w <<<"$importers" | tr -d ' ')."

step lint make --no-print-directory lint LINTED="$changed"
# shellcheck disable=SC2086 # Each word is a package.
if [ -n "$importers" ]; then step vet-importers go vet $importers; fi
step test make --no-print-directory test-affected CHANGED="$changed" IMPORTERS="$importers"
for linter in $linters; do
	step "$linter" make --no-print-directory "$linter"
done
finish_steps
