#!/usr/bin/env bash
# cluster.sh up|down|status|restart [FLAG...]: `kamaitachi cluster` for this checkout, which is built where it is not yet.
# CLUSTER_UNTIL_INPUT_ENDS  if not empty, what is started ends when the standard input does
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# The manual runs the load tools next, and make demo builds only kamaitachi.
[ -x "$root/bin/kamaitachi" ] && { [ "${1:-}" != up ] || [ -x "$root/bin/benchmark" ]; } || make -C "$root" build
exec "$root/bin/kamaitachi" cluster "$@" -dir "$root" ${CLUSTER_UNTIL_INPUT_ENDS:+-until-input-ends}
