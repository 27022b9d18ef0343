#!/usr/bin/env bash
# Usage: test-integration.sh LOG [go test flags] PACKAGES
#
# Runs the tests that have the integration build tag, and prints a summary. The full log is
# printed only on failure. If CI=true, a skipped test counts as a failure.
set -uo pipefail
log=$1
shift

mkdir -p "$(dirname "$log")"
echo "Running the integration tests; the log is $log"
status=0
"$(dirname "$0")/retry-race.sh" "${GO:-go}" test -vet=off -v -tags=integration "$@" >"$log" 2>&1 || status=$?

[ "$status" -eq 0 ] || cat "$log"
grep -E '^(ok|FAIL| *--- (FAIL|SKIP))' "$log"
if [ "${CI:-}" = true ] && grep -q -e '--- SKIP' "$log"; then
	echo 'A test was skipped, which is not allowed when CI=true.'
	status=1
fi
exit "$status"
