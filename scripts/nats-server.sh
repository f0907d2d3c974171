#!/usr/bin/env bash
# nats-server.sh DIR: builds the nats-server that the tests use into DIR, unless it is there. Debian's is too old.
set -euo pipefail
dir=${1:?usage: $0 DIR}
readonly version=v2.15.4

if [ "$("$dir/nats-server" --version 2>/dev/null)" != "nats-server: $version" ]; then
	echo "=== installing nats-server $version"
	GOBIN=$dir go install "github.com/nats-io/nats-server/v2@$version"
fi
