#!/usr/bin/env bash
# bench-all.sh RELEASE [FLAG...]: measures bin/kamaitachi in every benchmark, and replaces the reports in docs/benchmarks.
# RELEASE is the commit against which the floors are set. `make bench-all` calls it.
# Each part has its own process, so that no server of an earlier part takes memory or CPU. A missed floor fails the run at its end.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh
readonly release=${1:?usage: $0 RELEASE [FLAG...]}
shift
git diff --quiet HEAD || { echo "$0: commit your changes first; the page names the commit that it measures" >&2; exit 2; }

# Without the real prices, some benchmarks would be skipped, and only the last step would fail.
prices=../shared/data/us-prices previous=
for flag; do
	case $previous in -prices | --prices) prices=$flag ;; esac
	case $flag in -prices=* | --prices=*) prices=${flag#*=} ;; esac
	previous=$flag
done
[ -f "$prices/us_prices.csv.gz" ] || { echo "$0: $prices has no us_prices.csv.gz; name its directory with ARGS='-prices DIR'" >&2; exit 2; }

base=$(scripts/other-build.sh "$release")

readonly flags=("$@")
guard() { step "$1" bin/compare "${@:2}" ${flags[@]+"${flags[@]}"}; }
publish() { guard "$@" -json "docs/benchmarks/$1.json"; }

rm -rf docs/benchmarks
mkdir docs/benchmarks
publish application -only application -against "$base"
publish peers -against "$base"
publish past -only screen-past-periods,screen-past-sample,screen-past-corrected,screen-past-first,screen-past-daily,start,disk-size -against "$base"
publish trading -only trading -time 2s # eight ticks in a round
publish research -only research,panel-wide
publish large -large-rows
publish day -only day -against "$base"
publish library -only library,app-import -against "$base"
publish dates -only dates -against "$base"
guard trading-floors -only trading-tick,trading-sse,trading-native -against "$base"
guard other-floors -floors -only trading-latency,feed-idle-poll,windows-past,research-panel,research-ranks -against "$base"
guard own-writes -only ranking-own-writes -against "$base"
guard fetch -only ranking-fetch
guard steady -only trading-steady
step pictures go run ./docs/pictures
finish_steps
