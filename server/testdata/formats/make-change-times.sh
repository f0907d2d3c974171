#!/usr/bin/env bash
# make-change-times.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a standalone node whose table px has stopped changing,
# after kill -9, and DIR/delay.txt, what status said of that table. It uses the loopback ports PORT (default 7370) and PORT+10.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d)
"$BIN" node -db "$W/lone-killed" -set server.bind=127.0.0.1 -set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" \
	-set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PID=$!
trap 'kill -9 $PID 2>/dev/null || true; rm -rf "$W"' EXIT
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

k() { "$BIN" "$@" -addr "127.0.0.1:$PORT"; }
price() { printf 'subject,report_date,tag.exchange,close\nus:A,2024-01-08,New York,%s\n' "$1" | k import - -create -table px -cadence day; }
price 100
cat >"$W/catalog.yaml" <<'YAML'
tables:
  px:
    calendars:
      always: {tag: {exchange: New York}, zone: UTC, weekdays: mon-sun, every: 1s}
YAML
k catalog apply "$W/catalog.yaml"
sleep 1
price 101
sleep 4
k status | grep -o '^table px is delayed since .* (data_late)' | tr -d '\n' >"$OUT/delay.txt"
kill -9 $PID; wait $PID 2>/dev/null || true
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/lone-killed.tar.gz" lone-killed
