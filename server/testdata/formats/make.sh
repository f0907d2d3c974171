#!/usr/bin/env bash
# make.sh BIN DIR: makes DIR/*.tar.gz with BIN, a kamaitachi program of the version whose data directories are to be kept:
# those of a lone node and of a cluster of three, each after a clean stop and after kill -9, and beside them what must be
# read from each, which is the same. README.md says what is in them. It uses the loopback addresses 127.77.0.0/16 with the ports
# from PORT (default 7370) to PORT+20.
set -euo pipefail
NATIVE=${PORT:-7370}; ETCD=$((NATIVE + 9)); HTTP=$((NATIVE + 10)); REPLICATION=$((NATIVE + 20))
BIN=$(realpath "$1"); mkdir -p "$2"; OUT=$(realpath "$2")
W=$(mktemp -d); PIDS=()
trap 'for p in "${PIDS[@]}"; do kill -9 "$p" 2>/dev/null || true; done; rm -rf "$W"' EXIT
fail() { echo "make.sh: $*" >&2; tail -n 5 "$W"/*.log >&2 || true; exit 1; }

# node DIR ADDRESS ARGUMENTS...: starts a node in $PID.
node() {
	local dir=$1 at=$2; shift 2
	"$BIN" node -db "$dir" -set "server.bind=$at" -set "server.port=$HTTP" -set "server.native_port=$NATIVE" -set ratelimit.default=0 \
		-set "cache.snapshot_path=$dir/replies.dat" "$@" >>"$W/$at.log" 2>&1 & PID=$!; PIDS[PID]=$PID
}
ready() { # ready ADDRESS
	for _ in $(seq 600); do curl -fs "$1:$HTTP/readyz" >/dev/null && return; sleep 0.1; done
	fail "the node at $1 is not ready"
}
send() { curl -fsS "$@" | grep -q '"data":' || fail "refused: $*"; }

prices() { # rows of a second table, with restatements of some
	local i q v
	for i in $(seq -f %03g 1 12); do for q in 1 2 3; do for v in 1 2; do
		[ $v = 1 ] || [ $((10#$i % 4)) = 0 ] || continue
		echo "{\"subject\":\"price:$i\",\"report_type\":\"daily\",\"report_date\":\"2024-0$q-15\",\"declare_date\":\"2024-0$q-1$((5 + v))\"," \
			"\"period\":\"p$q\",\"year\":2024,\"open\":$((10#$i * q)).25,\"close\":$((10#$i * q + v)).5}"
	done; done; done
}

# load ADDRESS: writes everything through the node there.
load() {
	local at=$1 i
	"$BIN" generate -subjects 36 -quarters 6 2>/dev/null | "$BIN" import -addr "$at:$NATIVE" - >/dev/null 2>"$W/import.log" ||
		fail "import: $(cat "$W/import.log")"
	prices | "$BIN" import -addr "$at:$NATIVE" -format ndjson -table prices -create - >/dev/null 2>"$W/import.log" ||
		fail "import: $(cat "$W/import.log")"
	for i in $(seq 24); do
		send -XPOST -d "{\"id\":\"acked:$i\",\"data\":{\"1672502400\":[$i,null,-$i.5]}}" "$at:$HTTP/data/v1/save?id=1"
	done
	send -XPOST -d '[{"subject":"acked:1","name":"First & <last> 一","status":"listed","listing_date":"2001-02-03","category":"stock",
		"topics":["watch_list","other"],"tags":{"concept":["robots","water works"],"region":["north"]}},
		{"subject":"bare:1","name":"without a row"}]' "$at:$HTTP/api/v2/subjects"
	for i in acked:2 acked:24 33:00000003; do send -XDELETE "$at:$HTTP/data/v1/delete/$i?tableId=1"; done
	send -XPOST -d '{"id":"acked:24","data":{"1672502400":[1024]}}' "$at:$HTTP/data/v1/save?id=1"
	load_version3 "$at"
	load_level20 "$at"
	load_release7 "$at"
}

# load_version3 ADDRESS: writes what needs version 3 of the table and subject records.
load_version3() {
	local api=$1:$HTTP/api/v2
	send -XPOST -d '[{"name":"prices","series":"daily:1m","cadence":"day","indicators":[{"id":"close","kind":"stock"},
		{"id":"volume","kind":"ytd"},{"id":"change","kind":"ratio"},{"id":"dropped"}]}]' "$api/tables"
	send -XPOST -d '{"what":"indicator","table":"prices","indicator":"dropped"}' "$api/delete"
	send -XPOST -d '[{"subject":"price:001","name":"Old name","status":"listed","fiscal_year_end":9,"topics":["index"],
		"tags":{"sector":["retail"]}},{"subject":"price:002","fiscal_year_end":3}]' "$api/subjects"
	send -XPOST -d '[{"subject":"price:001","name":"New name","category":"fund","tags":{"sector":["cloud","retail"]},"effective":"2024-02-01"},
		{"subject":"price:003","topics":["index"],"effective":"2024-01-20"}]' "$api/subjects"
	send -XPOST -d '[{"subject":"price:001","status":"delisted","topics":[],"effective":"2024-03-01"}]' "$api/subjects"
}

# load_level20 ADDRESS: writes what has another effect at write level 20: an empty row of a daily table, and a row that replaces its
# copy without a declare date.
load_level20() {
	local rows=$1:$HTTP/api/v2/rows
	send -XPOST -d '{"table":"prices","rows":[{"subject":"price:004","report_date":"2024-04-01","close":null},
		{"subject":"price:004","report_date":"2024-04-02","close":7}]}' "$rows"
	send -XPOST -d '{"table":"prices","rows":[{"subject":"price:004","report_date":"2024-04-02","declare_date":"2024-04-03","close":7}]}' "$rows"
}

# load_release7 ADDRESS: writes the rest of what release 0.7.0 added: the settings of age, former keys, a reused key that a saved screen
# names, and added topics.
load_release7() {
	local api=$1:$HTTP/api/v2
	send -XPOST -d '[{"name":"estimates","cadence":"day","overdue":"never","forecasts":true,"indicators":[{"id":"eps"}]},
		{"name":"prices","overdue":"30d","formulas":[{"id":"place","expression":"rank(close)","fresh":"none"}],
		"screens":[{"name":"listed","universe":{"subjects":["price:011"]},"columns":["close"],"fresh":"none"},
		{"name":"monthly","columns":["close"],"at":["2024-01-31","2024-02-29"]}]}]' "$api/tables"
	send -XPOST -d '{"from":"price:011","to":"renamed:011"}' "$api/subjects/rename"
	send -XPOST -d '{"from":"price:012","to":"renamed:012"}' "$api/subjects/rename"
	send -XPOST -d '[{"subject":"price:011","name":"Took the key"}]' "$api/subjects?reuse_keys=true"
	send -XPOST -d '[{"subject":"price:003","topics":["added"]}]' "$api/subjects"
}

# expect ADDRESS: notes what the node there answers, which must be what every node before it did.
expect() {
	local now=$W/now; rm -rf "$now"; mkdir "$now"
	"$BIN" export -addr "$1:$NATIVE" -table 1 "$now/rows.1.ndjson"
	"$BIN" export -addr "$1:$NATIVE" -table prices "$now/rows.prices.ndjson"
	curl -fsS "$1:$HTTP/api/v2/subjects?limit=1000" >"$now/subjects.json"
	curl -fsS "$1:$HTTP/api/v2/tables" >"$now/tables.json"
	curl -fsS "$1:$HTTP/api/v2/subjects?limit=1000&history=true" >"$now/history.json"
	curl -fsS "$1:$HTTP/api/v2/subjects?topic=index&at=2024-02-15" >"$now/universe.json"
	[ -e "$OUT/tables.json" ] || cp "$now"/* "$OUT"
	for f in "$now"/*; do cmp "$f" "$OUT/$(basename "$f")" || fail "the node at $1 answers otherwise than the one before"; done
}
# expect_imports ADDRESS NAME: notes the imports of the archive NAME, whose ids and times differ from those of the others.
expect_imports() { curl -fsS "$1:$HTTP/api/v2/imports" >"$OUT/imports.$2.json"; }

# expect_undo ADDRESS NAME: notes what undoing the first import would delete.
expect_undo() {
	local id; id=$(grep -o '"id":"[0-9a-f]*"' "$OUT/imports.$2.json" | sed -n 1p | cut -d'"' -f4)
	curl -fsS -XPOST -d "{\"what\":\"import\",\"import\":\"$id\",\"dry_run\":true}" "$1:$HTTP/api/v2/delete" >"$OUT/undo.json"
}
end() { # end clean|killed PID...
	local how=$1 p; shift
	for p in "$@"; do
		if [ "$how" = clean ]; then kill "$p"; else kill -9 "$p"; fi
	done
	for p in "$@"; do
		wait "$p" 2>/dev/null || [ "$how" = killed ] || fail "a node ended with an error"
		unset "PIDS[$p]"
	done
}
pack() { # pack NAME: the directory $W/NAME
	tar -C "$W" --sort=name --owner=0 --group=0 --numeric-owner --exclude=replies.dat --exclude=BALLAST -czf "$OUT/$1.tar.gz" "$1"
}

lone() { # lone clean|killed
	node "$W/lone-$1" 127.77.0.1; local p=$PID
	ready 127.77.0.1; load 127.77.0.1; expect 127.77.0.1
	expect_imports 127.77.0.1 "lone-$1"; expect_undo 127.77.0.1 "lone-$1"
	[ -e "$OUT/backup.kama" ] || "$BIN" backup -addr 127.77.0.1:$NATIVE "$OUT/backup.kama" >/dev/null
	end "$1" "$p"; pack "lone-$1"
	"$BIN" verify -db "$W/lone-$1" | grep -Ev '^(cluster|node|applied|files)' >"$OUT/verify.txt"
}

member() { # member clean|killed NET NODE: starts a node of a cluster in $PID
	local mode=slave; [ "$3" != 1 ] || mode=master
	node "$W/three-$1/$3" "127.77.$2.$3" -set server.mode=$mode -set server.expect=2 -set "server.replication_port=$REPLICATION" \
		-set server.bootstrap="$([ "$3" = 1 ] && echo true || echo false)" -set "etcd.endpoints=127.77.$2.9:$ETCD" \
		-set "server.service_name=node-$3" -set "cluster.name=formats-$1" "${@:4}"
}

three() { # three clean|killed NET SETTINGS...: the nodes have the addresses 127.77.NET.1 to 3; the third comes late
	local i all=() how=$1 net=$2; shift 2
	"$BIN" etcd -dir "$W/etcd-$how" -listen "127.77.$net.9:$ETCD" >>"$W/etcd.log" 2>&1 & local etcd=$!; PIDS[etcd]=$etcd
	for i in 1 2; do member "$how" "$net" $i "$@"; all+=("$PID"); done
	for i in 1 2; do ready "127.77.$net.$i"; done
	load "127.77.$net.1"
	member "$how" "$net" 3 "$@"; all+=("$PID"); ready "127.77.$net.3"
	for i in 1 2 3; do caught "127.77.$net.1" "127.77.$net.$i"; expect "127.77.$net.$i"; done
	expect_imports "127.77.$net.1" "three-$how"
	end "$how" "${all[@]}"; kill "$etcd"; wait "$etcd" 2>/dev/null || true; unset "PIDS[$etcd]"
	pack "three-$how"
}
applied() { curl -fsS "$1:$HTTP/stats" | grep -o '"applied_index":[0-9]*'; }
caught() { # caught MASTER NODE: waits until the node has applied what the master has, and has a vote
	for _ in $(seq 300); do [ "$(applied "$1")" != "$(applied "$2")" ] || return 0; sleep 0.1; done
	fail "the node at $2 does not catch up"
}

lone clean
lone killed
three clean 1 -set cluster.snapshot_entries=16 -set cluster.snapshot_bytes=1KiB -set cluster.trailing_entries=4 -set cluster.trailing_bytes=1KiB
three killed 2
echo "$NATIVE" >"$OUT/port.txt"
"$BIN" version >"$OUT/version.txt"
ls -l "$OUT"
