#!/bin/sh
# Runs after a package is removed or upgraded.
case "$1" in
remove | 0) ;;
purge) # Debian only; postinstall.sh and bcm setup have created these files
	rm -f /etc/bcm/bcm.yaml /etc/bcm/agent.yaml /etc/bcm/setup.yaml
	for file in /etc/bcm/agent-*.yaml /etc/systemd/system/bcm-agent@*.service.d/setup.conf; do
		if grep -qs '^# bcm has written' "$file"; then rm -f "$file"; fi
	done
	rmdir /etc/systemd/system/bcm-agent@*.service.d 2>/dev/null || true
	rmdir /etc/bcm 2>/dev/null || true
	exit 0
	;;
*) exit 0 ;;
esac
[ ! -d /run/systemd/system ] || systemctl daemon-reload
for dir in /var/lib/bcm /var/lib/bcm-agent /var/lib/bcm-agent-*; do
	rmdir "$dir" 2>/dev/null || [ ! -d "$dir" ] || echo "the data in $dir is kept"
done
exit 0
