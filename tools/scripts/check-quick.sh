#!/usr/bin/env bash
# Usage: check-quick.sh PACKAGES
#
# Fails if "make test" compiles an exercise, or if a package's in-package tests make it compile several other packages again.
# See internal/quick.
set -euo pipefail
go=${GO:-go}
exercises=$(printf '%s\n' exercises_test/testdata/stubs/*/* | sed "s|.*/stubs|$("$go" list -m)/chapters|")
dependencies=$("$go" list -tags=quick -test -f '{{range .Deps}}{{$.ImportPath}} imports {{.}}{{"\n"}}{{end}}' "$@")
if grep '^[^ ]*\.test imports ' <<<"$dependencies" | grep -wF "$exercises"; then
	echo 'These tests fail while a learner is editing the exercise. Add //go:build !quick to their files, which leaves them to make test-race.'
	exit 1
fi

# go list names such a build "PACKAGE [TESTED.test]".
costly=$("$go" list -tags=quick -test -deps -f '{{.ForTest}} {{.ImportPath}}' "$@" |
	awk 'NF == 3 && $2 != $1 && $2 != $1 "_test" { builds[$1]++ } END { for (p in builds) if (builds[p] > 1) print p, builds[p] }')
[ -n "$costly" ] || exit 0
while read -r package builds; do
	files=$("$go" list -tags=quick -f '{{join .TestGoFiles ", "}}' "$package")
	imports=$("$go" list -tags=quick -test -f '{{if .ForTest}}{{join .Imports "\n"}}{{end}}' "$package" |
		awk -v tested="$package" 'NF == 2 && $1 != tested { print "\t" $1 }')
	echo "\"make test\" compiles $builds packages again for the in-package tests of $package, because its external tests import:"
	echo "$imports"
	echo "Remove those imports if the tests can do without them. Otherwise add //go:build !quick to $files, which leaves them to make test-race."
done <<<"$costly"
exit 1
