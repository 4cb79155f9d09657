#!/usr/bin/env bash
# Builds the files of a release: build.sh FORMAT..., with the formats deb, rpm, archive,
# image, sbom and clients. make dist calls it with these variables: VERSION and LDFLAGS of the program,
# OUT for the directory to write, ARCHES for the architectures, and TOOLS for the directory with
# the tools of deploy/dist/go.mod.
set -euo pipefail
shopt -s inherit_errexit # a failed build ends the script, also within $(...)
root=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "$OUT"
OUT=$(cd "$OUT" && pwd)
cd "$root"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Files get the time of the commit, so that the same source gives the same packages.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH

version=$(deploy/dist/version.sh "$VERSION" "$SOURCE_DATE_EPOCH")

rm -f "$OUT"/bcm[-_]* "$OUT"/SHA256SUMS

program() { # program ARCH: prints the path of the program, and builds it if necessary
	local path=$work/$1/bcm
	[ -e "$path" ] || CGO_ENABLED=0 GOOS=linux GOARCH=$1 go build -trimpath -buildvcs=false -ldflags "$LDFLAGS" -o "$path" ./cmd/bcm
	echo "$path"
}

archive() { # archive ARCH PROGRAM: the program with the documentation, units and deploy/install.sh
	local name=bcm-$version-linux-$1
	mkdir "$work/$name"
	cp "$2" "$work/$name/"
	cp -r README.md CHANGELOG.md LICENSE docs deploy "$work/$name/"
	rm -rf "$work/$name"/deploy/dist/{go.mod,go.sum,nfpm.yaml,build.sh,version.sh,ociimage} "$work/$name"/deploy/{embed.go,{,prometheus/}*_test.*}
	tar -C "$work" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c "$name" | gzip -n >"$OUT/$name.tar.gz"
	rm -rf "${work:?}/$name"
}

packages() { # packages ARCH PROGRAM FORMAT...
	local arch=$1 format
	RUN=$(program "$(go env GOHOSTARCH)") PROGRAM=$2 DESTDIR=$work/root PREFIX=/usr deploy/install.sh
	find "$work/root" -exec touch -hd "@$SOURCE_DATE_EPOCH" {} +
	for format in "${@:3}"; do
		ROOT=$work/root ARCH=$arch VERSION=$version "$TOOLS/nfpm" package --config deploy/dist/nfpm.yaml --packager "$format" --target "$OUT/" >/dev/null
	done
	rm -rf "$work/root"
}

formats=" $* " images=()
for arch in $ARCHES; do
	path=$(program "$arch")
	images+=("$arch=$path")
	wanted=()
	for format in deb rpm; do
		[[ $formats != *" $format "* ]] || wanted+=("$format")
	done
	[ ${#wanted[@]} -eq 0 ] || packages "$arch" "$path" "${wanted[@]}"
	[[ $formats != *" archive "* ]] || archive "$arch" "$path"
	[[ $formats != *" sbom "* ]] ||
		"$TOOLS/cyclonedx-gomod" bin -json -std -licenses -version "$VERSION" -output "$OUT/bcm-$version-linux-$arch.cdx.json" "$path" 2>"$work/sbom.log" ||
		{ cat "$work/sbom.log" >&2; exit 1; }
done
if [[ $formats == *" clients "* ]]; then
	for name in darwin-amd64 darwin-arm64 windows-amd64.exe; do
		system=${name%.exe}
		CGO_ENABLED=0 GOOS=${system%-*} GOARCH=${system#*-} \
			go build -trimpath -buildvcs=false -ldflags "$LDFLAGS" -o "$OUT/bcm-$version-$name" ./cmd/bcm
	done
fi
if [[ $formats == *" image "* ]]; then
	"$TOOLS/ociimage" -version "$VERSION" -out "$work/image" "${images[@]}"
	tar -C "$work/image" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -cf "$OUT/bcm-$version-oci.tar" .
fi
if [[ $formats == *" sbom "* ]] && [ -e ui/dist/index.html ]; then
	# The programs contain the console, whose libraries are from npm.
	(cd ui && npm sbom --package-lock-only --omit dev --sbom-format cyclonedx) >"$OUT/bcm-$version-console.cdx.json"
fi
(cd "$OUT" && sha256sum bcm[-_]* >SHA256SUMS)
ls -sh "$OUT"
