#!/usr/bin/env bash
# wheels-test.sh DIR: installs the wheels of DIR into a new environment, and runs the first example of docs/guides/research.md there, with
# nothing on the PATH. micromamba creates the environment, with the oldest supported Python. It also checks that the wheel has a
# licence for each module of its program.
set -euo pipefail
wheels=$(cd "${1:?usage: $0 DIR}" && pwd)
cd "$(dirname "$0")/.."
guide=$(cat docs/guides/research.md)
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

site=env/lib/python3.9/site-packages
go version -m $site/kamaitachi_server/kamaitachi | grep -w dep | while read -r _ module _; do
	grep -qF "======== $module/" $site/kamaitachi_server-*.dist-info/licenses/THIRD_PARTY_LICENSES ||
		{ echo "$0: the wheel lacks the licence of $module" >&2 && exit 1; }
done
