#!/usr/bin/env bash
# make-store-format-2.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a standalone node whose tables have every optional
# part, after kill -9; DIR/backup.kama, its backup; and what must be read from both. It uses the loopback ports PORT (default 7370)
# and PORT+10.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d)
"$BIN" node -db "$W/lone-killed" -set server.bind=127.0.0.1 -set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" \
	-set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PID=$!
trap 'kill -9 $PID 2>/dev/null || true; rm -rf "$W"' EXIT
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

send() { curl -fsS -d "$2" "127.0.0.1:$((PORT + 10))$1" | grep -q '"data":'; }
send /api/v2/tables '[{"name":"px","cadence":"day","keep":"90d","indicators":[{"id":"split"}]},
	{"name":"filings","keep":"10y","report_types":["A","B"],"amendments":"merge","splits":"px.split","indicators":[{"id":"revenue"},
	{"id":"eps","kind":"flow","per_share":true},{"id":"dps","unit":"USD/share"},{"id":"par","unit":"USD/share","per_share":false}]}]'
send /api/v2/subjects '[{"subject":"us:A","fiscal_year_end":6},{"subject":"us:A","fiscal_year_end":12,"effective":"2023-01-01"}]'
save() { send '/data/v1/save?id=filings' "{\"id\":\"us:A\",\"report_type\":\"$1\",\"declare_date\":\"$2\",\"data\":{\"1703980800\":$3}}"; }
save A 2024-03-01 '[100,1,0.5,0.01]'
save A 2024-06-01 '[null,0.8]'
save B 2024-07-01 '[30]'
"$BIN" catalog list -addr "127.0.0.1:$PORT" -o csv >"$OUT/settings.csv"
"$BIN" export -addr "127.0.0.1:$PORT" -table filings >"$OUT/rows.csv"
rm -f "$OUT/backup.kama"; "$BIN" backup -addr "127.0.0.1:$PORT" "$OUT/backup.kama"
kill -9 $PID; wait $PID 2>/dev/null || true
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/lone-killed.tar.gz" lone-killed
