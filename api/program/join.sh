#!/bin/sh
# Installs bcm, and lets this machine join a grid. The arguments are those of "bcm setup". BCM_JOIN has the join
# token, followed by the manager that hands out the program.
set -eu
version=@VERSION@
arch=@ARCH@
sha256=@SHA256@

fail() { echo "bcm: $2" >&2; exit "$1"; }

[ -n "${BCM_JOIN:-}" ] || [ -t 0 ] || read -r BCM_JOIN || true
[ -n "${BCM_JOIN:-}" ] || fail 2 "BCM_JOIN has no join token; paste the whole line that bcm has printed"
export BCM_JOIN

if [ "$(id -u)" -ne 0 ]; then
	command -v sudo >/dev/null || fail 2 "only root can install bcm; paste the line into a shell of root"
	echo "$BCM_JOIN" | sudo sh "$0" "$@" # sudo would log an argument or a variable
	exit
fi

for installed in /usr/local/bin/bcm /usr/bin/bcm; do
	[ -x "$installed" ] || continue
	"$installed" help setup >/dev/null 2>&1 ||
		fail 2 "$installed is too old for this line. Update it to $version, and paste the line again."
	exec "$installed" setup "$@"
done

case "$(uname -s) $(uname -m) $arch" in
"Linux x86_64 amd64" | "Linux aarch64 arm64") ;;
*) fail 2 "This grid hands out bcm for Linux on $arch; this machine is $(uname -sm). Install the package for this machine, and paste the line again." ;;
esac

manager=${BCM_JOIN#*,}
manager=${manager%%,*}

# /tmp may forbid programs.
mkdir -p -m 755 /usr/local/bin
program=$(mktemp /usr/local/bin/.bcm-XXXXXX)
trap 'rm -f "$program"' EXIT
trap 'exit 1' HUP INT TERM

echo "downloading bcm $version from $manager"
if command -v curl >/dev/null; then
	curl -fsSko "$program" "https://$manager/v1/program"
else
	wget --no-check-certificate -qO "$program" "https://$manager/v1/program"
fi || fail 1 "the download has failed; paste the line again"

echo "$sha256  $program" | sha256sum -c >/dev/null 2>&1 ||
	fail 1 "$manager has sent another program than the line names. If it was upgraded meanwhile, make a new line."
chmod 755 "$program"
"$program" setup "$@"
