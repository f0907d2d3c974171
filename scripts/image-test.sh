#!/usr/bin/env bash
# image-test.sh: builds deploy/docker/Dockerfile with buildah, and lets the image serve the sample, back it up and restore it.
# It needs no container engine and contacts no image registry: a stand-in made of this machine's programs replaces the Go base image.
# Run it as root, or as a user with subordinate IDs in /etc/subuid and /etc/subgid.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/debian.sh
command -v buildah >/dev/null || apt_install buildah

readonly dockerfile=deploy/docker/Dockerfile program=/usr/bin/kamaitachi volume=/var/lib/kamaitachi user=65532
readonly commit=image-test
work=$(mktemp -d)
job= # The background job that runs a node.

# The images and containers are kept apart from those of the machine.
buildah() { TMPDIR=$work BUILDAH_ISOLATION=chroot command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }

# innermost PID prints the last of the chain of processes that PID has started. buildah kills a container when it gets a signal,
# so a signal for the node must go to the node itself.
innermost() {
	local children
	read -ra children <<<"$(cat /proc/"$1"/task/*/children 2>/dev/null)"
	if [ ${#children[@]} = 0 ]; then echo "$1"; else innermost "${children[0]}"; fi
}

cleanup() {
	[ -z "$job" ] || kill -KILL "$(innermost "$job")" 2>/dev/null || true
	wait
	# Without root, only buildah can delete the files of the image's user.
	{ buildah rm --all && buildah rmi --all --force; } >/dev/null || true
	rm -rf "$work"
}
trap cleanup EXIT

fail() {
	[ ! -s "$work/log" ] || cat "$work/log" >&2
	echo "$0: $1" >&2
	exit 1
}

# expect WHAT GOT WANT
expect() { [ "$2" = "$3" ] || fail "$(printf '%s is\n%s\nbut must be\n%s' "$@")"; }

# make_base creates the stand-in under the name that the Dockerfile uses. It has the programs that the steps of the Dockerfile run.
# Go and its caches are mounted by build_image, and the module cache also serves as the module proxy.
make_base() {
	local root=$work/base name path container
	mkdir -p "$root"/{bin,etc/ssl/certs,root}
	mkdir -m 1777 "$root/tmp"
	cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs"
	for name in sh bash awk cat chmod dirname find grep install mkdir mktemp rm sort; do
		path=$(type -P $name)
		cp "$path" "$root/bin"
		ldd "$path" | grep -o '/[^ ]*' | xargs cp --parents -t "$root"
	done
	container=$(buildah from scratch)
	buildah copy "$container" "$root" /
	buildah config --env PATH=/usr/local/go/bin:/bin --env HOME=/root --env GOPATH=/go --env GOTOOLCHAIN=local \
		--env GOPROXY=file:///go/pkg/mod/cache/download --env GOSUMDB=off "$container"
	buildah commit --quiet --rm "$container" "$(awk '$1 == "FROM" { print $2; exit }' $dockerfile)"
}

build_image() {
	# The build takes its modules only from the cache. With -n, go install only downloads.
	go mod download
	go install -n "$(grep -o '[^ ]*/go-licenses/[^ ]*@[^ ]*' scripts/licenses.sh)" 2>"$work/log" || fail "cannot download go-licenses"
	: >"$work/log"
	buildah build --pull-never --file $dockerfile --tag kamaitachi --build-arg COMMIT=$commit \
		--volume "$(go env GOROOT):/usr/local/go:ro" --volume "$(go env GOMODCACHE):/go/pkg/mod:ro" \
		--volume "$(go env GOCACHE):/root/.cache/go-build" .
}

# check_files compares the files of the image with their expected modes and owners.
check_files() {
	local files
	buildah push --quiet kamaitachi "dir:$work/layers"
	files=$(find "$work/layers" -type f -size +1M -exec tar --numeric-owner -tvf {} \; | awk '{ print $1, $2, $6 }' | LC_ALL=C sort -k 3)
	expect "the list of files" "$files" "drwxr-xr-x 0/0 etc/
drwxr-xr-x 0/0 etc/ssl/
drwxr-xr-x 0/0 etc/ssl/certs/
-rw-r--r-- 0/0 etc/ssl/certs/ca-certificates.crt
drwxrwxrwt 0/0 tmp/
drwxr-xr-x 0/0 usr/
drwxr-xr-x 0/0 usr/bin/
-rwxr-xr-x 0/0 usr/bin/kamaitachi
drwxr-xr-x 0/0 usr/share/
drwxr-xr-x 0/0 usr/share/doc/
drwxr-xr-x 0/0 usr/share/doc/kamaitachi/
-rw-r--r-- 0/0 usr/share/doc/kamaitachi/LICENSE
-rw-r--r-- 0/0 usr/share/doc/kamaitachi/NOTICE
-rw-r--r-- 0/0 usr/share/doc/kamaitachi/THIRD_PARTY_LICENSES
drwxr-xr-x 0/0 var/
drwxr-xr-x 0/0 var/lib/
drwx------ $user/$user var/lib/kamaitachi/"
}

# kamaitachi runs the program of the image with the image's user, directory and volume. Ports are free ones on loopback.
kamaitachi() {
	buildah run --env KAMAITACHI_SERVER_BIND=127.0.0.1 --env KAMAITACHI_SERVER_PORT=0 --env KAMAITACHI_SERVER_NATIVE_PORT=0 \
		"$container" -- $program "$@"
}

# start_node FLAG... starts a node, waits until it is ready, and sets address.
start_node() {
	local deadline=$((SECONDS + 120))
	: >"$work/log"
	kamaitachi node "$@" >>"$work/log" 2>&1 &
	job=$!
	until address=$(grep -oP '^ready .*?native=\K\S+' "$work/log"); do
		kill -0 $job 2>/dev/null || fail "the node has exited"
		[ $SECONDS -lt $deadline ] || fail "the node does not become ready"
		sleep 0.2
	done
	# Without root, the machine sees a subordinate ID instead.
	[ "$(id -u)" != 0 ] || expect "the node's user" "$(awk '$1 == "Uid:" { print $3 }' "/proc/$(innermost $job)/status")" $user
}

stop_node() {
	local stopped=$job
	kill -TERM "$(innermost $job)"
	job=
	wait "$stopped" || fail "the node has not ended cleanly after SIGTERM"
}

screen() {
	kamaitachi screen -addr "$address" 'net_margin > 20%' -columns revenue_ttm,net_margin -sort revenue_ttm -at 2016-12-31 \
		-limit 20 -o csv
}

echo "=== building the image"
make_base >/dev/null
build_image
check_files
expect "the configuration" \
	"$(buildah inspect --type image --format '{{with .OCIv1.Config}}{{.User}} {{.Entrypoint}} {{.Cmd}} {{.WorkingDir}} {{.Volumes}}{{end}}' kamaitachi)" \
	"$user:$user [$program] [node] $volume map[$volume:{}]"
container=$(buildah from --pull-never kamaitachi)
expect "the version" "$(kamaitachi version)" "kamaitachi $(cat internal/base/version/VERSION) ($commit)"

echo "=== serving the sample, and taking a backup"
start_node -sample
answer=$(screen)
[[ $answer == *us:AAPL,* ]] || fail "the screen of the sample lacks us:AAPL: $answer"
kamaitachi backup -addr "$address" sample.kama
stop_node

echo "=== restoring the backup, and serving it with the image's default command"
kamaitachi verify sample.kama
kamaitachi restore -db data/standalone sample.kama
start_node
expect "the screen of the restored node" "$(screen)" "$answer"
stop_node
echo "=== the image works"
