#!/usr/bin/env bash
# wheels.sh DIR PROGRAM...: builds into DIR the wheel of the Python client, and a wheel kamaitachi_server for the platform of each
# program. It uses pip, setuptools and wheel of PYTHON, or else installs them with micromamba.
set -euo pipefail
out=${1:?usage: $0 DIR PROGRAM...}
shift
top=$(cd "$(dirname "$0")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The program is static, so one wheel serves both C libraries of Linux.
platform_of() {
	local target
	target=$(go version -m "$1" | awk -F= '/GOOS=/ { os = $2 } /GOARCH=/ { arch = $2 } END { print os "/" arch }')
	case $target in
	linux/amd64) echo manylinux2014_x86_64.musllinux_1_1_x86_64 ;;
	linux/arm64) echo manylinux2014_aarch64.musllinux_1_1_aarch64 ;;
	darwin/amd64) echo macosx_12_0_x86_64 ;;
	darwin/arm64) echo macosx_12_0_arm64 ;;
	windows/amd64) echo win_amd64 ;;
	windows/arm64) echo win_arm64 ;;
	*) echo "$0: $1 is built for $target, for which there is no wheel" >&2 && return 1 ;;
	esac
}

has_tools() { "$1" -c 'import pip, setuptools, sys, wheel; sys.exit(int(setuptools.__version__.split(".")[0]) < 77)' 2>/dev/null; }
python=${PYTHON:-python3}
if ! has_tools "$python"; then
	command -v micromamba >/dev/null || { echo "$0: install the build tools: $(printf %q "$python") -m pip install -U 'setuptools>=77' wheel" >&2; exit 1; }
	tools=${XDG_CACHE_HOME:-$HOME/.cache}/kamaitachi/wheels
	python=$tools/bin/python
	has_tools "$python" || micromamba create -qy -p "$tools" -c conda-forge python=3.13 pip 'setuptools>=77' wheel
fi
build() { "$python" -m pip wheel -q --no-index --no-deps --no-build-isolation -w "$work/wheels" "$1"; }

cp -R "$top/clients/python" "$work/client"
rm -rf "$work/client/build" # an earlier pip install leaves its modules there
build "$work/client"
"$(dirname "$0")/licenses.sh" "$work/THIRD_PARTY_LICENSES"
for program; do
	platform=$(platform_of "$program")
	source=$work/$platform
	cp -R "$top/clients/python-server" "$source"
	cp "$top/LICENSE" "$top/NOTICE" "$work/THIRD_PARTY_LICENSES" "$top/internal/base/version/VERSION" "$source"
	case $platform in win*) name=kamaitachi.exe ;; *) name=kamaitachi ;; esac
	install -m 755 "$program" "$source/kamaitachi_server/$name"
	build "$source"
	"$python" -m wheel tags --remove --platform-tag "$platform" "$work"/wheels/kamaitachi_server-*-any.whl >/dev/null
done
mkdir -p "$out"
mv "$work"/wheels/*.whl "$out"
ls "$out"/*.whl
