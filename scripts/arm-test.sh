#!/usr/bin/env bash
# arm-test.sh [PACKAGE...]: runs tests for arm64, under qemu-user unless this machine is one. On arm64 the portable code replaces the
# assembly, and the compiler fuses multiplications with additions. By default it tests the packages that either affects, and the queries.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/debian.sh

floats=(./internal/query/{backtest,display} ./server/engine/internal/... ./httpcompat/internal/render
	./internal/data/{dataframe,jsonscan} ./ingest/{check,dataset/cells,sample/generator,formats/xlsx})
# Emulation is ten times slower, so of the engine's own tests only those of assembly and arithmetic run, with few random cases.
engine=(./server/engine -rapid.checks 15 -run 'ValuesOfAPage|AnalyticsAre|SameBits|PanelRowsAre|BacktestsTrade|FormulasAre|Slid|Window|Split')

flags=(-vet=off -short -timeout "${TIMEOUT:-25m}" -skip "$(grep '^[^#]' scripts/long-tests.txt | paste -sd '|' -)")
if [ "$(go env GOHOSTARCH)" != arm64 ]; then
	command -v qemu-aarch64-static >/dev/null || apt_install qemu-user-static
	flags+=(-exec qemu-aarch64-static)
fi
status=0
run() { GOARCH=arm64 go test "${flags[@]}" "$@" || status=$?; }

if [ $# != 0 ]; then
	run "$@"
else
	assembly=$(GOARCH=amd64 go list -f '{{if .SFiles}}{{.ImportPath}}{{end}}' ./... | grep -v '/server/engine$')
	# shellcheck disable=SC2086 # import paths have no spaces
	run $assembly "${floats[@]}" ./cmd/internal/querytest
	run "${engine[@]}"
fi
exit $status
