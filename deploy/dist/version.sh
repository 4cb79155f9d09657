#!/usr/bin/env bash
# Prints the version of the packages: version.sh VERSION TIME, with the version of the program and
# the time of its commit in seconds since 1970.
set -euo pipefail
date=$(date -u -d "@$2" +%Y%m%d%H%M)

# Commits have no order, so the time sorts builds that have the same number.
if [[ $1 =~ ^([0-9]+\.[0-9]+\.[0-9]+)(\+([0-9a-z.]+))?$ ]]; then
	echo "${BASH_REMATCH[1]}+$date${BASH_REMATCH[3]:+.${BASH_REMATCH[3]}}"
	exit
fi

# Other versions come from "make VERSION=...". Those of packages begin with a digit and contain no
# hyphen; ~ sorts before a release.
version=$(sed -E 's/^v//; s/-(alpha|beta|rc)/~\1/; s/-/+/; s/-/./g' <<<"$1")
[[ $1 =~ ^v?[0-9]+\. ]] || version="0~$date.$version"
echo "$version"
