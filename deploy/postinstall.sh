#!/bin/sh
# Runs after the files of a package are installed or upgraded, and at the end of make install.
set -e
case "$1" in abort-*) exit 0 ;; esac # Debian undoes a failed change: nothing is new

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

# restart ROLE CONFIGURATION [@INSTANCE]: restarts a running service of this program. If the new
# version refuses the configuration, the old one goes on: a stopped service would help nobody.
restart() {
	unit=bcm-$1${3:-}.service
	systemctl show --property=ExecStart "$unit" | grep -qF "/usr/bin/bcm $1" || return 0
	state=$(systemctl is-active "$unit") || true
	case "$state" in
	active | activating | reloading) ;;
	*) return 0 ;;
	esac
	if ! problem=$(/usr/bin/bcm "$1" --check --config "$2" 2>&1 >/dev/null); then
		echo "$unit still runs the previous version, because the new one can't start: $problem" >&2
		echo "Correct this, then run: systemctl restart $unit" >&2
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

# The manager first: new agents may need a new manager, but not the other way round.
restart manager /etc/bcm/bcm.yaml
restart agent /etc/bcm/agent.yaml
for file in /etc/bcm/agent-*.yaml; do
	instance=${file#/etc/bcm/agent-}
	[ ! -e "$file" ] || restart agent "$file" "@${instance%.yaml}"
done
