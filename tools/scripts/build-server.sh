#!/usr/bin/env bash
# Usage: build-server.sh OUTPUT MODULE_DIR PACKAGE
#
# Builds a server that the tests run. If $PREBUILT names a directory with an xz-compressed
# linux/amd64 build of the server, that build is unpacked and verified instead.
set -euo pipefail
output=$1 module=$2 package=$3 go=${GO:-go}
name=$(basename "$output")
archive=${PREBUILT:-}/$name.xz

mkdir -p "$(dirname "$output")"
partial=$(cd "$(dirname "$output")" && pwd)/$name.new
trap 'rm -f "$partial"' EXIT

if [ -n "${PREBUILT:-}" ] && [ -f "$archive" ] && command -v xz >/dev/null &&
	[ "$("$go" env GOOS GOARCH | xargs)" = 'linux amd64' ]; then
	echo "Unpacking $archive"
	xz -dc "$archive" >"$partial"
	sums=$module/prebuilt.sha256
	[ ! -f "$PREBUILT/$name.sha256" ] || sums=$PREBUILT/$name.sha256
	if [ "$(sha256sum <"$partial" | cut -c 1-64)" != "$(cut -c 1-64 "$sums")" ]; then
		echo "$archive does not match $sums. If it is your own build, see PREBUILT in .ci/run." >&2
		exit 1
	fi
else
	[ -z "${PREBUILT:-}" ] || echo "Not using \$PREBUILT, which requires $archive, the xz command and linux/amd64."
	echo "Building $name. This takes up to ten minutes, and is needed only once."
	CGO_ENABLED=0 "$(dirname "$0")/progress.sh" "Building $name" \
		"$go" build -C "$module" -v -trimpath -ldflags='-s -w' -o "$partial" "$package"
fi
chmod +x "$partial"
mv "$partial" "$output"
