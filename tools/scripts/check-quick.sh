#!/usr/bin/env bash
# Usage: check-quick.sh PACKAGES
#
# Fails if a package's in-package tests make "make test" compile several other packages again. See internal/quick.
set -euo pipefail
go=${GO:-go}
# go list names such a build "PACKAGE [TESTED.test]".
costly=$("$go" list -tags=quick -test -deps -f '{{.ForTest}} {{.ImportPath}}' "$@" |
	awk 'NF == 3 && $2 != $1 && $2 != $1 "_test" { builds[$1]++ } END { for (p in builds) if (builds[p] > 1) print p, builds[p] }')
[ -n "$costly" ] || exit 0
while read -r package builds; do
	files=$("$go" list -tags=quick -f '{{join .TestGoFiles ", "}}' "$package")
	echo "The in-package tests of $package make \"make test\" compile $builds packages again. Add //go:build !quick to $files."
done <<<"$costly"
exit 1
