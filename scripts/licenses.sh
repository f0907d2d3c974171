#!/usr/bin/env bash
# licenses.sh FILE: writes the licences and notices of everything that the program links or embeds, on any system. go-licenses finds
# the licence of each package, and fails if one is unknown or forbids distribution.
set -euo pipefail
shopt -s nullglob extglob
out=${1:?usage: $0 FILE}
top=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# go-licenses recognizes the standard library by GOROOT.
GOROOT=$(go env -C "$top" GOROOT)
export GOROOT CGO_ENABLED=0 LC_ALL=C
GOOS='' GOARCH='' GOBIN=$work go install github.com/google/go-licenses/v2@v2.0.1

# add FILE NAME includes a text under a name.
add() { mkdir -p "$work/texts/${2%/*}" && cat "$1" >"$work/texts/$2"; }

# The architectures of a system link the same modules, which deploy/lint checks.
for system in linux darwin windows; do (
	cd "$top"
	export GOOS=$system GOARCH=amd64 GOFLAGS="-buildvcs=false -tags=grpcnotrace,arrow_json_stdlib"
	go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/kamaitachi >>"$work/modules"
	"$work/go-licenses" save ./cmd/kamaitachi --ignore "$(go list -m)" --save_path "$work/$system" 2>"$work/log" ||
		{ cat "$work/log" >&2 && exit 1; }
	# For the MPL it saves a module's whole source. The output says where to get that instead.
	cd "$work/$system"
	find . -type f | grep -Ei '/((un)?licen[cs]e|copying|notice)[^/]*$' | while read -r file; do add "$file" "$file"; done
); done
sort -u -o "$work/modules" "$work/modules"

# go-licenses takes one licence for a package. Some modules have more, for code that they have copied.
while read -r module _ dir; do
	for file in "$dir"/@(LICENSE[-_.]!(txt|md)|PATENTS) "$dir"/licenses/*; do add "$file" "$module${file#"$dir"}"; done
done <"$work/modules"
add "$GOROOT/LICENSE" go/LICENSE
add "$top/console/lib/licences.txt" console/LICENSE
add "$top/ingest/sample/bundled/LICENSE.txt" us-reports/LICENSE

mkdir -p "$(dirname "$out")"
(
	echo "Kamaitachi contains Go's standard library, the libraries of its console, the sample data us-reports, and these Go modules,"
	echo "some of them only on one system. The modules are unmodified, and \`go mod download MODULE@VERSION\` fetches their source code."
	echo
	awk '{ print "  " $1 "@" $2 }' "$work/modules"
	cd "$work/texts"
	find . -type f | sort | while read -r file; do
		printf '\n\n======== %s ========\n\n' "${file#./}"
		cat "$file"
	done
) >"$out"
chmod 644 "$out"
