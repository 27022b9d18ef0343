#!/usr/bin/env bash
# Usage: soak-step.sh RECORD COMMAND...
#
# Runs one step of make soak. It appends the output to RECORD.log, and writes the
# outcome to RECORD.result. An attempt that takes longer than STEP_TIMEOUT fails.
#
# A command that fails is never retried. During the first attempt, a test that misses a deadline
# reports that in the file MISSED_DEADLINES instead of failing (see internal/soak). If everything
# else passes, the command runs once more, and must then meet its deadlines.
set -uo pipefail
mkdir -p "$(dirname "$1")"
record=$(realpath "$1")
shift
limit=${STEP_TIMEOUT:-30m}
unset MISSED_DEADLINES STEP_TIMEOUT

# timeout starts a process group, so that it can end all of the command's processes. Ctrl-C does
# not reach that group, so pass it on.
running=''
trap 'kill $running; wait $running; end_group; exit 130' INT TERM HUP

# end_group gives the processes that outlive a terminated command 30 seconds to clean up.
end_group() {
	for _ in {1..300}; do
		kill -0 -- "-$running" 2>/dev/null || return 0
		sleep 0.1
	done
	kill -KILL -- "-$running"
}

attempt() {
	timeout --kill-after=30s "$limit" "$@" > >(tee -ia "$record.log") 2>&1 &
	running=$!
	wait "$running"
}

rm -f "$record.result"
: >"$record.missed"
retried=''
MISSED_DEADLINES=$record.missed attempt "$@"
status=$?
if [ "$status" -eq 0 ] && [ -s "$record.missed" ]; then
	printf '\n=== retrying once, because a deadline was missed:\n%s\n' "$(<"$record.missed")" | tee -a "$record.log"
	retried=' on retry'
	attempt "$@"
	status=$?
fi
case $status in
0) echo "passed$retried" ;;
124)
	end_group
	echo "TIMED OUT$retried"
	;;
*) echo "FAILED$retried" ;;
esac >"$record.result"
exit "$status"
