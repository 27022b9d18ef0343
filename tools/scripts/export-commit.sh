#!/usr/bin/env bash
# Usage: export-commit.sh COMMIT DIR
#
# Writes the files of COMMIT to DIR. DIR appears only when it is complete.
set -euo pipefail
partial=$(dirname "$2")/partial-$1
trap 'rm -rf "$partial"' EXIT
mkdir -p "$partial"
if ! git archive "$1" | tar -x -C "$partial"; then
	echo "Cannot export $1. If this is a shallow clone, run: git fetch --unshallow" >&2
	exit 1
fi
mv "$partial" "$2"
