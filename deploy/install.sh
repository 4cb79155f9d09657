#!/bin/sh
# Installs bcm from a clone (make install), from an unpacked archive, or for bcm setup: the program,
# man pages, shell completion, systemd units and a commented configuration. It replaces everything
# but the configuration. As root, it also creates the user bcm and the data directories, and
# restarts running services. If the new program rejects the configuration of one of those, the script
# changes nothing and exits with 78.
#
#   PREFIX   /usr/local by default. With /usr/local and /usr, the configuration is in /etc/bcm and
#            the data in /var/lib; with any other, everything is below PREFIX.
#   DESTDIR  for packages: a directory that stands for /. Users and services stay as they are.
#   PROGRAM  the program to install, if it is not beside this directory
#   RUN      the same program for this machine, if PROGRAM is for another architecture
set -eu

fail() { echo "install: $1" >&2; exit 1; }

PREFIX=${PREFIX:-/usr/local}
DESTDIR=${DESTDIR:-}
case $PREFIX in /*) ;; *) PREFIX=$PWD/$PREFIX ;; esac
PREFIX=${PREFIX%/}
case $DESTDIR in "" | /*) ;; *) DESTDIR=$PWD/$DESTDIR ;; esac
case $PREFIX$DESTDIR in *[!A-Za-z0-9/._+@~-]*)
	fail "PREFIX and DESTDIR must not contain spaces or special characters, because systemd units contain them: $PREFIX $DESTDIR" ;;
esac
cd "$(dirname "$0")"
for program in "${PROGRAM:-}" ../bcm ../bin/bcm; do
	[ ! -f "$program" ] || break
done
[ -f "$program" ] || fail "the program was not found; build it first: make build"
run=${RUN:-$program}
"$run" version >/dev/null 2>&1 || fail "this host can't run $run: it is probably for another processor than $(uname -m)"

case $PREFIX in
/usr | /usr/local) conf=/etc/bcm data=/var/lib ;;
*) conf=$PREFIX/etc/bcm data=$PREFIX/var/lib ;;
esac
to=$DESTDIR$PREFIX
mkdir -p "$to/bin" 2>/dev/null && [ -w "$to/bin" ] ||
	fail "this user can't write to $to; run this as root, or choose another PREFIX, such as PREFIX=\$HOME/.local"

# paths FILE: prints a file with the paths of this installation. systemd can create data
# directories in /var/lib only.
paths() {
	state=
	[ "$data" = /var/lib ] || state="s|^StateDirectory=|ReadWritePaths=$data/|; /^StateDirectoryMode=/d"
	sed -e "s|/usr/bin/|$PREFIX/bin/|g; s|/usr/share/|$PREFIX/share/|g; s|/etc/bcm|$conf|g; s|/var/lib/bcm|$data/bcm|g" -e "$state" "$1"
}

# put FILE TARGET [MODE]: installs a file below DESTDIR.
put() {
	mkdir -p "$(dirname "$DESTDIR$2")"
	rm -f "$DESTDIR$2.new"
	(umask 077 && paths "$1" >"$DESTDIR$2.new")
	chmod "${3:-644}" "$DESTDIR$2.new"
	mv -f "$DESTDIR$2.new" "$DESTDIR$2"
}

# Once the program is replaced, a service with a rejected configuration would not survive a reboot.
if [ -z "$DESTDIR" ] && [ "$(id -u)" -eq 0 ] && ! paths postinstall.sh | sh -s check "$program"; then
	echo "Nothing was changed. Correct the configuration or stop that service, and try again." >&2
	exit 78 # EX_CONFIG, which no tool in this script returns
fi

install -m 755 "$program" "$to/bin/bcm.new"
sync "$to/bin/bcm.new" # after a crash, the host has one whole program
mv -f "$to/bin/bcm.new" "$to/bin/bcm"

mkdir -p "$to/share/man/man1" "$to/share/bash-completion/completions" "$to/share/zsh/site-functions" "$to/share/fish/vendor_completions.d"
rm -f "$to"/share/man/man1/bcm.1.gz "$to"/share/man/man1/bcm-*.1.gz
"$run" manpages "$to/share/man/man1"
gzip -9nf "$to"/share/man/man1/bcm.1 "$to"/share/man/man1/bcm-*.1
"$run" completion bash >"$to/share/bash-completion/completions/bcm"
"$run" completion zsh >"$to/share/zsh/site-functions/_bcm"
"$run" completion fish >"$to/share/fish/vendor_completions.d/bcm.fish"

for file in systemd/*.service; do
	put "$file" "$PREFIX/lib/systemd/system/${file#systemd/}"
done
# Each further agent on a host is an instance, with a configuration and a directory of its own.
sed -e '/^\[Unit\]/,$!d; s|(agent)|(agent %i)|; s|/agent\.yaml|/agent-%i.yaml|; s|^StateDirectory=.*|&-%i|' systemd/bcm-agent.service |
	put - "$PREFIX/lib/systemd/system/bcm-agent@.service"
for file in systemd/*.d/*.conf prometheus/prometheus.yml prometheus/alerts.yml grafana/bcm.json; do
	put "$file" "$PREFIX/share/bcm/$file"
done
for file in bcm.yaml agent.yaml; do
	put "$file" "$PREFIX/share/bcm/$file"
	[ -e "$DESTDIR$conf/$file" ] || put "$file" "$conf/$file" 640
done
for file in ../LICENSE ../CHANGELOG.md; do
	[ ! -e "$file" ] || put "$file" "$PREFIX/share/doc/bcm/${file#../}"
done
[ -z "$DESTDIR" ] || exit 0

echo "installed $("$PREFIX/bin/bcm" version) in $PREFIX, with its configuration in $conf"
if [ "$(id -u)" -ne 0 ]; then
	echo "Only root can install services. Start a manager or an agent yourself:"
	echo "  $PREFIX/bin/bcm manager --config $conf/bcm.yaml"
	echo "  $PREFIX/bin/bcm agent --config $conf/agent.yaml"
	exit 0
fi
paths postinstall.sh | sh -s
case $PREFIX in
/usr | /usr/local) ;;
*) echo "systemd doesn't search this directory. To use the services, run: systemctl link $PREFIX/lib/systemd/system/bcm-*.service" ;;
esac
