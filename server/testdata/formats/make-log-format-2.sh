#!/usr/bin/env bash
# make-log-format-2.sh BIN DIR: makes DIR/member-killed.tar.gz, the directory of a cluster's only member after a join of two
# subjects and kill -9, and DIR/rows.csv, its export. It uses the loopback ports from PORT (default 7370) to PORT+20.
set -euo pipefail
PORT=${PORT:-7370}
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d); PIDS=()
trap 'kill -9 "${PIDS[@]}" 2>/dev/null || true; rm -rf "$W"' EXIT

"$BIN" etcd -dir "$W/etcd" -listen "127.0.0.1:$((PORT + 9))" >"$W/etcd.log" 2>&1 & PIDS+=($!)
"$BIN" node -db "$W/member-killed" -set server.mode=master -set server.bootstrap=true -set server.expect=1 -set server.bind=127.0.0.1 \
	-set "server.native_port=$PORT" -set "server.port=$((PORT + 10))" -set "server.replication_port=$((PORT + 20))" \
	-set "etcd.endpoints=127.0.0.1:$((PORT + 9))" -set "cache.snapshot_path=$W/replies.dat" >"$W/node.log" 2>&1 & PIDS+=($!)
for _ in $(seq 600); do curl -fs "127.0.0.1:$((PORT + 10))/readyz" >/dev/null && break; sleep 0.1; done

send() { curl -fsS -d "$2" "127.0.0.1:$((PORT + 10))$1" | grep -q '"data":'; }
send /api/v2/tables '[{"name":"codes","indicators":[{"id":"revenue"}]}]'
send /api/v2/subjects '[{"subject":"830932.BJ","name":"Bearings","topics":["small"]},{"subject":"920932.BJ","topics":["large"]}]'
send '/data/v1/save?id=codes' '{"id":"830932.BJ","data":{"1703980800":[100]}}'
send '/data/v1/save?id=codes' '{"id":"920932.BJ","data":{"1735603200":[120]}}'
"$BIN" subject rename -addr "127.0.0.1:$PORT" 830932.BJ 920932.BJ -join -yes
"$BIN" export -addr "127.0.0.1:$PORT" -table codes >"$OUT/rows.csv"
kill -9 "${PIDS[1]}"; wait "${PIDS[1]}" 2>/dev/null || true
tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=BALLAST -czf "$OUT/member-killed.tar.gz" member-killed
