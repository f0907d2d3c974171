#!/usr/bin/env bash
# make-migrated.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a standalone node whose table 1 has local midnights and a
# rows table, after kill -9, and DIR/backup.kama, its backup. It uses the loopback ports PORT (default 7370) and PORT+10.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d)
"$BIN" node -db "$W/lone-killed" -set server.bind=127.0.0.1 -set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" \
	-set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PID=$!
trap 'kill -9 $PID 2>/dev/null || true; rm -rf "$W"' EXIT
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

k() { "$BIN" "$@" -addr "127.0.0.1:$PORT"; }
k catalog apply "$OUT/catalog.yaml"
printf 'subject,report_date,operating_income\n33:1,1703952000,400\n' | k import -
curl -fsS -d '{"id":"33:1","data":{"1672502400":[7]}}' "127.0.0.1:$((PORT + 10))/data/v1/save?id=1"
rm -f "$OUT/backup.kama"; k backup "$OUT/backup.kama"
kill -9 $PID; wait $PID 2>/dev/null || true
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/lone-killed.tar.gz" lone-killed
