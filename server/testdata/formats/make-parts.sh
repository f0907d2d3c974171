#!/usr/bin/env bash
# make-parts.sh BIN DIR: makes DIR/lone-killed.tar.gz, the directory of a lone node after kill -9, whose import of 1,500 days has a
# list of created reports in parts. With the third argument "clean" it makes DIR/lone-clean.tar.gz after a clean stop, and DIR/backup.kama,
# as for the directory parts-closed: from release 0.7.0 on, these have the parts too. It uses the loopback ports PORT (default 7370) and PORT+10.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
NAME=lone-${3:-killed}
W=$(mktemp -d); PID=
trap 'kill -9 $PID 2>/dev/null || true; rm -rf "$W"' EXIT

"$BIN" node -db "$W/$NAME" -set server.bind=127.0.0.1 -set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" \
	-set server.replication_port=off -set limits.max_request=16KiB -set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PID=$!
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

# Small requests divide the import into many writes.
"$BIN" generate -daily -subjects 1 -days 1500 | "$BIN" import - -addr "127.0.0.1:$PORT" -create -table px -cadence day
if [ "$NAME" = lone-clean ]; then
	"$BIN" backup -addr "127.0.0.1:$PORT" "$OUT/backup.kama"
	kill "$PID"; wait "$PID"
else
	kill -9 "$PID"; wait "$PID" 2>/dev/null || true
fi
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/$NAME.tar.gz" "$NAME"
