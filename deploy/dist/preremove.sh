#!/bin/sh
# Runs before a package is removed or upgraded. Only a removal stops the services. Debian then
# passes "remove", RPM the number of versions that stay.
case "$1" in remove | 0) ;; *) exit 0 ;; esac
command -v systemctl >/dev/null || exit 0
now=--now
[ -d /run/systemd/system ] || now= # in a chroot, nothing runs
instances=$(find /etc/systemd/system -type l -name 'bcm-agent@?*.service' -exec basename {} \; | sort -u)
# The agents first, so that they can still report to a manager on this host.
for unit in bcm-agent.service $instances bcm-manager.service; do
	systemctl disable $now "$unit" || true
done
