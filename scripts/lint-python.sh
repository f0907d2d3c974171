#!/usr/bin/env bash
# Runs ruff on new Python files, tests included, and mypy on new Python source. Both are in conda-forge.
set -euo pipefail
cd "$(dirname "$0")/.."
config=clients/python/pyproject.toml

files=$(scripts/new-files.sh '*.py')
sources=$(scripts/new-files.sh '*.py' ':!*/tests/*' ':!*/testdata/*')
# shellcheck disable=SC2086 # the repository's file names have no spaces
if [ -n "$files" ]; then ruff check --no-cache --config $config $files; else echo "ruff: no new Python files"; fi
# Exempt modules give their types to the new ones, and are not reported.
# shellcheck disable=SC2086
if [ -n "$sources" ]; then
	MYPYPATH=clients/python mypy --config-file $config --cache-dir bin/mypy --follow-imports silent $sources
else
	echo "mypy: no new Python source"
fi
