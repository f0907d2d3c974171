#!/usr/bin/env bash
# bench-all.sh [FLAG...]: measures bin/kamaitachi in every benchmark, and replaces the reports in docs/benchmarks. `make bench-all` calls it.
# Each part has its own process, so that no server of an earlier part takes memory or CPU. A missed floor fails the run at its end.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh
git diff --quiet HEAD || { echo "$0: commit your changes first; the page names the commit that it measures" >&2; exit 2; }

# The releases against which floors are set.
v2=$(scripts/other-build.sh 42ef8975)
v3=$(scripts/other-build.sh e88370de)
v4=$(scripts/other-build.sh 28e4e196)
v5=$(scripts/other-build.sh cca70887)
v6=$(scripts/other-build.sh 86ca348b)

readonly flags=("$@")
guard() { step "$1" bin/compare "${@:2}" ${flags[@]+"${flags[@]}"}; }
publish() { guard "$@" -json "docs/benchmarks/$1.json"; }

rm -rf docs/benchmarks
mkdir docs/benchmarks
publish application -only application -against "$v4"
publish peers -against "$v2"
publish past -only screen-past-periods,screen-past-sample,screen-past-corrected,screen-past-first,screen-past-daily,start,disk-size -against "$v3"
publish trading -only trading -time 2s # eight ticks in a round
publish research -only research,panel-wide
publish large -large-rows
publish day -only day -against "$v5"
publish library -only library,app-import -against "$v5"
guard floors-0.2.0 -only trading-tick,trading-sse,trading-native -against "$v2"
guard floors-0.3.0 -floors -time 1s -only screen-newest,screen-past,trading-latency,feed-idle-poll -against "$v3"
guard floors-0.5.0 -floors -time 1s -only windows-past,research-panel,research-ranks -against "$v5"
guard floors-0.6.0 -floors -time 1s -only day-screener,day-live,screen-newest,screen-past-new -against "$v6"
guard own-writes -only ranking-own-writes -against "$v6"
guard steady -only trading-steady
step pictures go run ./docs/pictures
finish_steps
