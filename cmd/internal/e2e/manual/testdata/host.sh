# shellcheck shell=bash disable=SC1090,SC1091
# `. host.sh MACHINE` enters a machine of hosts_test.go. Its functions replace sudo, systemctl and ssh, so the real programs never run.
set -o pipefail
cd "hosts/$1" || return
unset "${!KAMAITACHI_@}"
if [ -e .profile ]; then . ./.profile; fi

# sudo runs a command as the test's user. It rejects a command that, as root, would create files which the service cannot read.
sudo() {
	case "$*" in
	"-u kamaitachi "*) shift 2 ;;
	kamaitachi*" -db "* | touch* | mkdir* | cp*)
		echo "sudo $*: root would own the new files; add -u kamaitachi" >&2
		return 1
		;;
	esac
	"$@"
}

ssh() { (cd "../$1" && eval "$2"); }

# systemctl VERB UNIT runs a unit that cluster init has written for this host. The verb kill simulates a crash.
systemctl() {
	local unit=$PWD/etc/kamaitachi/$2.service pid=$PWD/run/node.pid
	[ -e "$unit" ] || { echo "this host has no unit $2" >&2 && return 1; }
	case "$*" in
	"start kamaitachi-feeder" | "stop kamaitachi-feeder" | "restart kamaitachi-feeder") ;; # The test has no database to feed from.
	"start kamaitachi-backup") (exec_unit "$unit") >&2 ;;
	"start kamaitachi")
		[ ! -e "$pid" ] || return 0
		# The node ends with the test, which holds the other end of standard input. The file exists exactly while the node runs.
		exec 3<&0
		{
			exec_unit "$unit" -until-input-ends <&3 &
			echo $! >"$pid"
			wait
			rm "$pid"
		} >>node.log 2>&1 &
		until [ -s "$pid" ] || ! kill -0 $! 2>/dev/null; do sleep 0.02; done
		;;
	"stop kamaitachi") end_node TERM ;;
	"kill kamaitachi") end_node KILL ;;
	"restart kamaitachi") end_node TERM && systemctl start kamaitachi ;;
	*) echo "the docs test cannot run systemctl $*" >&2 && return 1 ;;
	esac
}

# exec_unit FILE [FLAG] replaces the shell with a unit's command, in the unit's environment and directory.
exec_unit() {
	set -a
	eval "$(sed -n 's/^Environment=//p; s/^EnvironmentFile=-/. /p' "$1")"
	umask 077
	mkdir -p "var/lib/$(sed -n 's/^StateDirectory=//p' "$1")"
	cd "$(sed -n 's/^WorkingDirectory=//p' "$1")" || exit
	eval "exec $(sed -n 's/^ExecStart=//p' "$1") ${2:-}"
}

# end_node SIGNAL ends the node, if it runs.
end_node() {
	[ ! -e run/node.pid ] || kill "-$1" "$(cat run/node.pid)"
	while [ -e run/node.pid ]; do sleep 0.02; done
}

# lose_disk simulates the failure of the host's data disk.
lose_disk() { end_node KILL && rm -rf var/lib/kamaitachi; }

# use_etcd ADDRESS turns the host into an empty node of a cluster that uses etcd, which host a creates.
use_etcd() {
	local config=etc/kamaitachi/node.ini bootstrap=false text
	[ "${PWD##*/}" != a ] || bootstrap=true
	text=$(awk -v line="bootstrap = $bootstrap" '!/^(discovery|peers) = /; /^mode = / { print line }' $config)
	printf '%s\n[etcd]\nendpoints = %s\n' "$text" "$1" >$config
	lose_disk && systemctl start kamaitachi
}
