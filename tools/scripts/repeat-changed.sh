#!/usr/bin/env bash
# Usage: BUILD=FLAGS [REPEAT_SECONDS=N] repeat-changed.sh RELEASE PACKAGE...
#
# Runs the short tests of each test file that is new or has changed since RELEASE, 25 times. It takes
# whole files, because a changed helper or table changes the tests beside it. BUILD holds the flags for go build.
# With REPEAT_SECONDS, a package that has run twice stops repeating once its tests have taken that long.
set -euo pipefail
export GO=${GO:-go} BUILD=${BUILD:-} REPEAT_SECONDS=${REPEAT_SECONDS:-}
release=$1
shift
base=$("$(dirname "$0")/commit-of.sh" "$release")
if ! git cat-file -e "$base" 2>/dev/null; then
	echo "Cannot find the changed tests, because $release is not in the history. In a shallow clone, run: git fetch --unshallow" >&2
	exit 1
fi

# repeat runs the tests that the files declare. Usage: repeat DIRECTORY FILE...
repeat() {
	local dir=$1 names binary=$WORK/$$.test log=$WORK/$$.log
	shift
	names=$(sed -nE '/^func TestMain\(/d; s/^func ((Test|Example|Fuzz)[^(]*)\(.*/\1/p' "$@")
	[ -n "$names" ] || return 0
	# shellcheck disable=SC2086 # one argument for each flag
	"$GO" test -c -vet=off -ldflags='-s -w' $BUILD -o "$binary" "./$dir" || return 1
	local start=$SECONDS runs=0 seed=0 count
	in_time() { [ -z "$REPEAT_SECONDS" ] || [ "$runs" -eq 0 ] || [ $((SECONDS - start)) -lt "$REPEAT_SECONDS" ]; }
	passes() {
		seed=$((seed + 1))
		(cd "$dir" && "$binary" -test.short -test.timeout=10m -test.count="$1" -test.shuffle="$seed" \
			-test.run="^(${names//$'\n'/|})\$") >"$log" 2>&1 && return
		printf '%s\nFAIL\t%s\n' "$(<"$log")" "$dir"
		return 1
	}
	for count in 2 3 5 5 5 5; do # a process shuffles its tests only once
		in_time || break
		passes "$count" || return 1
		runs=$((runs + count))
	done
	if names=$(grep ^Example <<<"$names"); then # the flag -count doesn't repeat examples
		while [ "$seed" -lt "$runs" ]; do passes 1 || return 1; done
	fi
	printf 'ok  \t%s\t%d runs\t%d s\n' "$dir" "$runs" "$SECONDS"
}
export -f repeat

changed=$({ git diff --name-only "$base" -- '*_test.go' && git ls-files -o --exclude-standard -- '*_test.go'; } | sort)
each='{{$.Dir}}/{{.}}{{"\n"}}{{end}}'
# shellcheck disable=SC2086 # one argument for each flag
built=$("$GO" list -find $BUILD -f "{{range .TestGoFiles}}$each{{range .XTestGoFiles}}$each" "$@" | cut -b "$(($(pwd | wc -c) + 1))-" | sort)
files=$(comm -12 <(echo "$changed") <(echo "$built"))
if [ -z "$files" ]; then
	echo "No test has changed since $release."
	exit
fi
WORK=$(mktemp -d)
export WORK
trap 'rm -rf "$WORK"' EXIT
awk '{ dir = $0; sub(/\/[^\/]*$/, "", dir); files[dir] = files[dir] " " $0 } END { for (dir in files) print dir files[dir] }' <<<"$files" |
	sort | xargs -L 1 -P "$(($(getconf _NPROCESSORS_ONLN) + 1))" bash -c 'repeat "$@"' repeat
