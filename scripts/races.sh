#!/usr/bin/env bash
# races.sh COMMAND...: runs tests, and fails if the race detector has reported in them or in any program that they started. Each
# process writes its reports to a file at once, so they count even if a test kills the process or ignores its status and output.
set -uo pipefail
shopt -s nullglob
reports=$(mktemp -d) || exit
trap 'rm -rf "$reports"' EXIT
# By default each process sleeps for a second before it exits, and tests run thousands of commands.
GORACE="atexit_sleep_ms=0 ${GORACE:-} log_path='$reports/process'" "$@"
status=$?
set -- "$reports"/*
[ $# != 0 ] || exit $status

# The headings are gotestsum's, so that steps.sh repeats the reports at the end of a run.
echo "=== Failed"
for report; do
	echo "=== FAIL: the race detector reported in process ${report##*.}"
	cat "$report"
done
exit 1
