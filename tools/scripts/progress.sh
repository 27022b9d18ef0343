#!/usr/bin/env bash
# Usage: progress.sh LABEL COMMAND...
#
# Runs a command, and prints LABEL and the elapsed time every INTERVAL seconds until it ends. If
# the command is go build -v, its list of packages is replaced with a count.
set -u
label=$1
shift
log=$(mktemp)
(
	while sleep "${INTERVAL:-15}" >/dev/null 2>&1 && [ -e "$log" ]; do
		count=$(grep -cv ' ' "$log")
		[ "$count" -gt 0 ] && compiled=", $count packages compiled" || compiled=''
		echo "$label: $SECONDS s$compiled" >&2
	done
) &
ticker=$!
trap 'kill $ticker 2>/dev/null; grep " " "$log" >&2; rm -f "$log"' EXIT
if [[ " $* " == *' build '*' -v '* || " $* " == *' build -v '* ]]; then
	"$@" 2>"$log"
else
	"$@"
fi
