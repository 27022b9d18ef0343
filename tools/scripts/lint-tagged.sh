#!/usr/bin/env bash
# Usage: lint-tagged.sh LINTER TAGS RELEASE
#
# Lints the lines that have changed since RELEASE in the files that a plain build leaves out, because
# they need one of TAGS or another system. It loads only the packages that have such files.
set -euo pipefail
linter=$1 tags=$2 go=${GO:-go}
base=$("$(dirname "$0")/commit-of.sh" "$3")
if ! git cat-file -e "$base" 2>/dev/null; then
	echo "The files with build tags were not linted, because $3 is not in the history. In a shallow clone, run: git fetch --unshallow" >&2
	[ "${CI:-}" != true ]
	exit
fi

# files prints the Go files of this module that are in the given fields of go list, relative to its root.
files() {
	local field format=''
	for field; do format+="{{range .$field}}{{\$.Dir}}/{{.}}{{\"\\n\"}}{{end}}"; done
	"$go" list -e -find -f "$format" ./... | cut -b "$(($(pwd | wc -c) + 1))-" | sort
}

changed=$({ git diff --name-only "$base" -- '*.go' && git ls-files -o --exclude-standard -- '*.go'; } | sort)
plain=$(files GoFiles TestGoFiles XTestGoFiles)
all=$(GOFLAGS="${GOFLAGS:-} -tags=$tags" files GoFiles TestGoFiles XTestGoFiles IgnoredGoFiles) # a package may have only tagged files
left=$(comm -12 <(echo "$changed") <(echo "$all") | comm -23 - <(echo "$plain"))
status=0
for system in "$("$go" env GOOS)" linux darwin windows; do
	[ -n "$left" ] || break
	[ "$system" != windows ] || tags='' # the tagged tests send signals
	built=$(GOOS=$system GOFLAGS="${GOFLAGS:-} -tags=$tags" files GoFiles TestGoFiles XTestGoFiles)
	packages=$(comm -12 <(echo "$left") <(echo "$built") | sed 's|^|./|; s|/[^/]*$||' | sort -u)
	left=$(comm -23 <(echo "$left") <(echo "$built"))
	[ -n "$packages" ] || continue
	# shellcheck disable=SC2086 # one argument for each package
	GOOS=$system "$linter" run --build-tags="$tags" --new-from-rev="$base" $packages || status=1
done
[ -z "$left" ] || echo "Not linted, because none of those builds includes them:" $left
exit "$status"
