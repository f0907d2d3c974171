#!/usr/bin/env bash
# site.sh DIR: builds the manual as a searchable site in bin/site. micromamba installs MkDocs Material into DIR, unless it is there.
set -euo pipefail
tools=${1:?usage: $0 DIR}
cd "$(dirname "$0")/.."

readonly packages=(mkdocs=1.6.1 mkdocs-material=9.7.6 jieba) # jieba finds the words of the Chinese pages
if [ "$(cat "$tools/packages" 2>/dev/null)" != "${packages[*]}" ]; then
	command -v micromamba >/dev/null || { echo "$0: micromamba is missing; it installs ${packages[*]} from conda-forge" >&2; exit 1; }
	micromamba create -qy -p "$tools" -c conda-forge "${packages[@]}"
	echo "${packages[*]}" >"$tools/packages"
fi

scripts/manual.sh bin/manual
PYTHONDONTWRITEBYTECODE=1 NO_MKDOCS_2_WARNING=1 "$tools/bin/mkdocs" build -f docs/site/mkdocs.yml
echo "To read the site, run: python3 -m http.server -b 127.0.0.1 -d bin/site"
