#!/bin/sh
# Ends the services when the package is removed, and not when it is replaced. Data and configuration stay.
set -e
case "$1" in
remove | 0)
	if [ -z "$DPKG_ROOT" ] && [ -d /run/systemd/system ]; then
		systemctl stop 'kamaitachi-feed@*.service' kamaitachi-backup.service
		systemctl disable --now kamaitachi.service kamaitachi-gateway.service kamaitachi-feeder.service kamaitachi-backup.timer
	fi
	;;
esac
