#!/usr/bin/env bash
# Usage: fuzz.sh FUZZTIME
#
# Runs every fuzz target in turn, because go test fuzzes only one at a time.
set -euo pipefail
grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z0-9]*' pkg cmd | while IFS=: read -r file declaration; do
	dir=$(dirname "$file") target=${declaration#func }
	echo "$dir $target"
	"${GO:-go}" test -vet=off -run='^$' -fuzz="^$target\$" -fuzztime="$1" "./$dir"
done
