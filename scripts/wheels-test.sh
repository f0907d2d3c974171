#!/usr/bin/env bash
# wheels-test.sh DIR: installs the wheels of DIR into a new environment, and runs the first example of docs/research.md there, with
# nothing on the PATH. micromamba creates the environment, with the oldest supported Python.
set -euo pipefail
wheels=$(cd "${1:?usage: $0 DIR}" && pwd)
cd "$(dirname "$0")/.."
guide=$(cat docs/research.md)
version=$(cat internal/base/version/VERSION)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# first_block LANGUAGE prints the first code block of that language.
first_block() { awk -v start='```'"$1" '$0 == start { inside = 1; next } inside && /^```/ { exit } inside' <<<"$guide"; }

micromamba create -qy -p "$work/env" -c conda-forge python=3.9 pip pandas
env/bin/pip install -q --no-index "$wheels"/*.whl
first_block python >example.py
env -i PATH="$work/none" env/bin/python -W error example.py >printed
diff <(first_block text) printed
env -i env/bin/kamaitachi version | grep -F "$version"
