#!/usr/bin/env bash
# Usage: backport.sh LIBRARY FILE
#
# Prints the Go file FILE, which is written for this version, so that it means the same with the library in the
# directory LIBRARY. In v0.16.0, state.Durable has other defaults, and this version's are those of state.Edition2026.
# Its method constants are plain strings.
set -euo pipefail
if grep -qs '^const Edition2026 ' "$1"/pkg/protocluster/state/*.go; then
	sed -E -e 's/state\.Durable([[(])/state.Edition2026.Durable\1/g' \
		-e 's/([a-z]+\.[A-Za-z]+Grain)([A-Za-z]+Method)\.Matches\(id, method\)/(id.Kind == \1Kind \&\& method == \1\2)/g' "$2"
else
	cat "$2"
fi
