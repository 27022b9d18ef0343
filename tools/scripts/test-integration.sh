#!/usr/bin/env bash
# Usage: test-integration.sh LOG [go test flags]
#
# Runs the tests that have the integration build tag, and prints a summary. The full log is
# printed only on failure. If CI=true, a skipped test counts as a failure.
set -uo pipefail
log=$1
shift
processes=./pkg/protocluster/integration
others=$(grep -rl --include='*_test.go' '^//go:build integration' ./pkg ./cmd | xargs -n1 dirname | sort -u | grep -vxF $processes)
run=("${GO:-go}" test "$@" -v -count=1 -tags=integration)

mkdir -p "$(dirname "$log")"
echo "Running the integration tests; the log is $log"
status=0
# shellcheck disable=SC2086 # one word per package
"${run[@]}" -parallel=8 -timeout=20m $others >"$log" 2>&1 || status=$?
# These tests depend on real time, so they run alone.
"${run[@]}" -timeout=0 $processes >>"$log" 2>&1 || status=$?

[ "$status" -eq 0 ] || cat "$log"
grep -E '^(ok|FAIL| *--- (FAIL|SKIP))' "$log"
if [ "${CI:-}" = true ] && grep -q -e '--- SKIP' "$log"; then
	echo 'A test was skipped, which is not allowed when CI=true.'
	status=1
fi
exit "$status"
