#!/usr/bin/env bash
# feed-tests.sh [SERVER...]: runs all tests of feeds and of database imports against postgresql-15, postgresql-18, mariadb and mysql-9, or
# against some of them. MariaDB is the system's. The others come from conda-forge, unless Debian has installed that version.
set -euo pipefail
cd "$(dirname "$0")/.."

# Under root the servers run as other users, who cannot read root's cache.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/kamaitachi
[ "$(id -u)" != 0 ] || cache=/var/cache/kamaitachi-tests

# programs PACKAGE VERSION prints the directory of a server's programs.
programs() {
	local dir=/usr/lib/$1/$2
	[ -d "$dir/bin" ] || dir=$cache/$1-$2
	[ -d "$dir/bin" ] || micromamba create -qy -p "$dir" -c conda-forge "$1=$2" >&2 || return
	echo "$dir/bin"
}

tests() { go test -count=1 -timeout 25m -p 1 "$@" ./ingest/formats/sqldb ./ingest/feeder/source/... ./cmd/internal/e2e/feeds; }

[ $# != 0 ] || set -- postgresql-15 postgresql-18 mariadb mysql-9
failed=()
for server; do
	echo "=== $server"
	case $server in
	postgresql-*) bin=$(programs postgresql "${server#*-}") && PATH=$bin:$PATH tests -skip 'MariaDB|RollingUpgrade' ;;
	mysql-*) bin=$(programs mysql-server "${server#*-}") && KAMAITACHI_TEST_MYSQLD=$bin/mysqld tests -run MariaDB ;;
	mariadb) tests -run MariaDB ;;
	*) echo "$0: unknown server \"$server\"" >&2 && false ;;
	esac || failed+=("$server")
done
[ ${#failed[@]} = 0 ] || { echo "FAILED: ${failed[*]}"; exit 1; }
