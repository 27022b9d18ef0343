#!/usr/bin/env bash
# Usage: commit-of.sh NAME
#
# Prints the commit of the release NAME, whether or not it has a tag. Any other name is printed unchanged.
set -euo pipefail
awk -v name="$1" '$1 == name { name = $2 } END { print name }' "$(dirname "$0")/../../docs/releases.txt"
