#!/usr/bin/env bash
# manual.sh DIR: replaces DIR with a copy of the manual, which is every Markdown page and its pictures. The files keep their paths, so
# that their links and the citations in messages still work. Archives, packages and the site are made from this copy.
set -euo pipefail
out=${1:?usage: $0 DIR}
top=$(cd "$(dirname "$0")/.." && pwd)

if [[ -e $out && (! -d $out/docs/reference || -e $out/go.mod) ]]; then
	echo "$0: $out exists, and is not a copy of the manual" >&2
	exit 1
fi
rm -rf "$out"
mkdir -p "$out"
git -C "$top" ls-files -z --cached --others --exclude-standard -- '*.md' 'docs/*.png' 'docs/*.svg' 'examples/*.png' ':!*testdata/*' |
	tar -C "$top" --null -T - -cf - | tar -C "$out" --no-same-owner -xf -
chmod -R u=rwX,go=rX "$out"
