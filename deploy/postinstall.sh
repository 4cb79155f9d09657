#!/bin/sh
# Runs after the files of a package are installed or upgraded, and at the end of make install.
#
# "postinstall.sh check PROGRAM" changes nothing. It fails if PROGRAM rejects the configuration of a
# running service. install.sh asks so before it replaces the program; a package can't, because its
# program is not unpacked until it replaces the old one.
set -e
case "$1" in abort-*) exit 0 ;; esac # Debian undoes a failed change: nothing is new

# for_each_service COMMAND: calls COMMAND for each running service of this program, with the variables
# role, config, unit and state. The manager is first: new agents may need a new manager, but not the
# other way round.
for_each_service() {
	for config in /etc/bcm/bcm.yaml /etc/bcm/agent.yaml /etc/bcm/agent-*.yaml; do
		name=$(basename "$config" .yaml)
		case $name in
		bcm) role=manager unit=bcm-manager.service ;;
		agent) role=agent unit=bcm-agent.service ;;
		*)
			[ -e "$config" ] || continue
			role=agent unit=bcm-agent@${name#agent-}.service
			;;
		esac
		systemctl show --property=ExecStart "$unit" | grep -qF "/usr/bin/bcm $role" || continue
		state=$(systemctl is-active "$unit") || true
		case $state in active | activating | reloading) "$1" ;; esac
	done
}

# check_service: reports a mistake in the configuration, for which the program exits with 2. Other
# failures, such as a bucket that doesn't answer, say nothing against the new program.
check_service() {
	code=0
	problem=$("$program" "$role" --check --config "$config" 2>&1 >/dev/null) || code=$?
	[ "$code" -eq 2 ] || return 0
	echo "the new version rejects the configuration of $unit: ${problem#bcm: }" >&2
	rejected=1
}

# restart_service: if the new version can't start, the old one goes on: a stopped service would help nobody.
restart_service() {
	if ! problem=$(/usr/bin/bcm "$role" --check --config "$config" 2>&1 >/dev/null); then
		echo "$unit still runs the previous version, because the new one can't start: ${problem#bcm: }" >&2
		echo "Correct this before the host reboots, then run: systemctl restart $unit" >&2
		return 0
	fi
	echo "restarting $unit"
	if [ "$state" = activating ]; then # it may wait for long, for instance until it is admitted
		systemctl restart --no-block "$unit"
		return 0
	fi
	timeout 90 systemctl restart "$unit" ||
		echo "$unit has not started yet; see: journalctl -u $unit" >&2
}

if [ "$1" = check ]; then
	program=$2 rejected=0
	[ ! -d /run/systemd/system ] || for_each_service check_service
	exit $rejected
fi

getent group bcm >/dev/null || groupadd --system bcm
getent passwd bcm >/dev/null ||
	useradd --system --gid bcm --home-dir /var/lib/bcm --no-create-home \
		--shell /usr/sbin/nologin --comment "Backup Cluster Manager" bcm

# Only the services may read their data. Existing directories stay as they are.
[ -d /var/lib/bcm ] || install -d -m 0700 -o bcm -g bcm /var/lib/bcm
[ -d /var/lib/bcm-agent ] || install -d -m 0700 /var/lib/bcm-agent
# The configuration may contain join tokens: the services can read it, other users can't.
for file in bcm.yaml agent.yaml; do
	[ -e "/etc/bcm/$file" ] || install -m 0640 "/usr/share/bcm/$file" "/etc/bcm/$file"
	chgrp bcm "/etc/bcm/$file"
done

# A package takes over from bcm setup, whose files in /usr/local would hide its own. Only package
# managers pass an argument.
if [ $# -gt 0 ] && ls /usr/local/share/bcm/setup.install* >/dev/null 2>&1; then
	echo "removing the copy of bcm that bcm setup has installed in /usr/local"
	(
		cd /usr/local
		rm -f bin/bcm lib/systemd/system/bcm-manager.service lib/systemd/system/bcm-agent.service \
			lib/systemd/system/bcm-agent@.service share/man/man1/bcm.1.gz share/man/man1/bcm-*.1.gz \
			share/bash-completion/completions/bcm share/zsh/site-functions/_bcm share/fish/vendor_completions.d/bcm.fish
	)
	for link in /etc/systemd/system/*.wants/bcm-*.service; do
		target=$(readlink "$link") || continue
		case $target in /usr/local/lib/*) ln -sf "/usr/lib/${target#/usr/local/lib/}" "$link" ;; esac
	done
	(
		# Other people's files stay. The markers go last, so that a second try continues.
		cd /usr/local/share/bcm
		rm -f bcm.yaml agent.yaml grafana/bcm.json prometheus/prometheus.yml prometheus/alerts.yml \
			systemd/bcm-agent.service.d/no-commands.conf systemd/bcm-agent.service.d/storage-only.conf \
			systemd/bcm-manager.service.d/low-ports.conf setup.installing setup.installed
		rmdir systemd/bcm-*.service.d systemd grafana prometheus "$PWD" 2>/dev/null || true
	)
fi

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
for_each_service restart_service
