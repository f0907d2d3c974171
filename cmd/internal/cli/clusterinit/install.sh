#!/bin/sh
# Installs the files of this directory on this host, and starts its services. Run it as root, after installing the package.
# It can be run again: it restarts the services, and keeps each file that it replaces as NAME.~N~.
# DESTDIR selects another root directory, such as an image; the services are then enabled but not started.
set -eu
cd "$(dirname "$0")"
root=${DESTDIR:-}
config=$root/etc/kamaitachi

fail() {
	echo "install.sh: $1" >&2
	exit 1
}

[ -n "$root" ] || [ "$(id -u)" = 0 ] || fail "run it as root"
[ -x "$root/usr/bin/kamaitachi" ] || fail "/usr/bin/kamaitachi is missing; install the package, or copy the program there"
for secret in "$config/cluster.secret" "$root/var/lib/kamaitachi/cluster.secret"; do
	[ ! -e "$secret" ] || cmp -s cluster.secret "$secret" || fail "$secret belongs to another cluster; nothing was changed"
done

mkdir -p "$root/etc/systemd/system"
install -d -m 755 "$config"
systemd-sysusers --root="${root:-/}" --inline 'u kamaitachi - "Kamaitachi" /var/lib/kamaitachi'
group=$(awk -F: '$1 == "kamaitachi" { print $3 }' "$root/etc/group")

for file in *; do
	case $file in
	install.sh) ;;
	# A copy would hide the package's unit, and its upgrades.
	*.service | *.timer) [ -e "$root/usr/lib/systemd/system/$file" ] || install -C -m 644 "./$file" "$root/etc/systemd/system" ;;
	*.env) install -C --backup=numbered -m 600 "./$file" "$config" ;;
	# Other PEM files may hold a private key.
	ca.pem | node.ini) install -C --backup=numbered -m 644 "./$file" "$config" ;;
	*) install -C --backup=numbered -m 640 -g "${group:-kamaitachi}" "./$file" "$config" ;;
	esac
done

set -- kamaitachi.service
if [ -e feeder.env ] && [ -e "$config"/feeds.ini ]; then set -- "$@" kamaitachi-feeder.service; fi
if [ -e backup.env ]; then set -- "$@" kamaitachi-backup.timer; fi
systemctl --root="${root:-/}" enable "$@"
if [ -z "$root" ]; then
	systemctl daemon-reload
	systemctl restart "$@"
	echo "Started $*. A new cluster forms once all its nodes run."
fi
