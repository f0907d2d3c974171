#!/usr/bin/env bash
# Runs ESLint on new console files, tests included, and tsc on new console source. It needs Node.js 26.
set -euo pipefail
cd "$(dirname "$0")/../console"

untyped=$(../scripts/new-files.sh 'console/src/*.js' 'console/src/*.jsx')
if [ -n "$untyped" ]; then
	printf 'new console source must be TypeScript, so that tsc checks it:\n%s\n' "$untyped" >&2
	exit 1
fi
[ node_modules/.package-lock.json -nt package-lock.json ] || npm ci --no-audit --no-fund --ignore-scripts

files=$(../scripts/new-files.sh console/\*.{js,jsx,mjs,ts,tsx} ':!console/lib' | sed 's|^console/||')
# shellcheck disable=SC2086 # the repository's file names have no spaces
npx eslint --max-warnings 0 $files
if [ -n "$(../scripts/new-files.sh 'console/src/*.ts' 'console/src/*.tsx')" ]; then npx tsc; else echo "tsc: no new console source"; fi
