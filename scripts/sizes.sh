#!/bin/bash
# Prints what a market of SUBJECTS with 24 quarters takes on disk and in memory, for each number of indicators:
#	scripts/sizes.sh [SUBJECTS [INDICATORS...]]	(default: 5000 6 200)
# With DAYS=N in the environment, the market has N daily prices of six indicators instead.
# It needs `make build`, and room for the market below $TMPDIR.
set -euo pipefail
cd "$(dirname "$0")/.."
subjects=${1:-5000}
shift || true
[ $# -gt 0 ] || set -- 6 200
table=()
if [ -n "${DAYS:-}" ]; then
	set -- 6
	table=(-table px -cadence day)
fi
dir=$(mktemp -d)
trap 'kill $node 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
node=

printf '%10s %10s %12s %12s | %12s %12s | %12s\n' indicators reports values 'disk MiB' 'columns MiB' 'history MiB' 'resident MiB'
for indicators; do
	shape=(-indicators "$indicators")
	[ -z "${DAYS:-}" ] || shape=(-daily -days "$DAYS")
	bin/kamaitachi generate -subjects "$subjects" "${shape[@]}" |
		bin/kamaitachi import -db "$dir/db" -create ${table[@]+"${table[@]}"} - >"$dir/import" 2>&1 || { cat "$dir/import" >&2; exit 1; }
	: >"$dir/ready"
	bin/kamaitachi node -db "$dir/db" -set server.port=0 -set server.native_port=0 -set log.level=error >"$dir/ready" &
	node=$!
	until grep -q native= "$dir/ready"; do
		kill -0 $node || { echo 'the node has exited' >&2; exit 1; }
		sleep 0.1
	done
	address=$(grep -o 'native=[^ ]*' "$dir/ready" | cut -d= -f2)
	bin/kamaitachi query stats -addr "$address" -o csv >"$dir/stats"
	value() { awk -F, -v name="$1" '$1 == name { print $2 }' "$dir/stats"; }
	mib() { awk -v bytes="$1" 'BEGIN { printf "%.1f", bytes / 1048576 }'; }
	resident=$(ps -o rss= -p $node)
	kill $node
	wait $node || true
	rm -f "$dir/db/BALLAST" # 64 MiB that are held ready for a full disk
	disk=$(du -sk "$dir/db" | cut -f1)
	printf '%10d %10d %12d %12s | %12s %12s | %12s\n' "$indicators" "$(value reports)" "$(value values)" "$(mib $((disk * 1024)))" \
		"$(mib "$(value columns_bytes)")" "$(mib "$(value history_bytes)")" "$(mib $((resident * 1024)))"
	node=
	rm -rf "$dir/db"
done
