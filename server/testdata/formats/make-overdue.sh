#!/usr/bin/env bash
# make-overdue.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a standalone node with the catalog DIR/catalog.yaml, after
# kill -9, and DIR/backup.kama, its backup. The catalog has the settings overdue and forecasts, and the value none of fresh.
# The script uses the loopback ports PORT (default 7370) and PORT+10.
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
rm -f "$OUT/backup.kama"; k backup "$OUT/backup.kama"
kill -9 $PID; wait $PID 2>/dev/null || true
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/lone-killed.tar.gz" lone-killed
