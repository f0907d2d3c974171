#!/usr/bin/env bash
# make-store-format-3.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a standalone node with 17 imports of two tables and
# the values of a deleted indicator, after kill -9, and DIR/backup.kama, its backup. It uses the loopback ports PORT (default 7370)
# and PORT+10. It fails if the purge was faster than the kill; run it again then.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d)
"$BIN" node -db "$W/lone-killed" -set server.bind=127.0.0.1 -set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" \
	-set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PID=$!
trap 'kill -9 $PID 2>/dev/null || true; rm -rf "$W"' EXIT
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

k() { "$BIN" "$@" -addr "127.0.0.1:$PORT"; }
{ echo subject,report_date,open,close; seq -f 's%g,2024-05-01,77,2' 2000; } | k import - -create -table px -cadence day
for i in $(seq 16); do printf 'subject,report_date,x\ns1,2024-03-31,%s\n' "$i" | k import - -create -table busy; done
k delete -yes -table px -indicator open
kill -9 $PID; wait $PID 2>/dev/null || true
"$BIN" verify -db "$W/lone-killed" | grep -w 4001
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/lone-killed.tar.gz" lone-killed
rm -f "$OUT/backup.kama"; "$BIN" backup -db "$W/lone-killed" "$OUT/backup.kama"
