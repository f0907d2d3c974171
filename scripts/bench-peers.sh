#!/usr/bin/env bash
# bench-peers.sh DIR: installs the missing peers of `make bench`. Valkey, polars and DuckDB come from conda-forge into DIR,
# whose bin belongs at the end of PATH. The others come from Debian.
set -euo pipefail
dir=${1:?usage: $0 DIR}

. "$(dirname "$0")/debian.sh"

missing=()
for program in redis-server haproxy nginx tarantool sqlite3 valgrind postgresql; do
	case $program in
	postgresql) command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || missing+=(postgresql) ;;
	*) PATH=$PATH:/usr/sbin command -v "$program" >/dev/null || missing+=("$program") ;;
	esac
done
[ ${#missing[@]} = 0 ] || apt_install "${missing[@]}"

if [ ! -x "$dir/bin/valkey-server" ] || ! "$dir/bin/python3" -c 'import duckdb, numpy, pandas, polars' 2>/dev/null; then
	command -v micromamba >/dev/null || { echo "$0: Valkey, polars and DuckDB are installed with micromamba, which is not on PATH" >&2; exit 1; }
	if [ -d "$dir/conda-meta" ]; then action=install; else action=create; fi
	micromamba $action -qy -p "$dir" -c conda-forge valkey-server=9.1.0 python=3.13 polars=1.44.2 python-duckdb=1.5.1 numpy pandas
fi
