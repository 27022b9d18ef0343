#!/usr/bin/env bash
# Usage: bench-compare.sh COMMIT BIN [benchmark flags]
#
# Builds the current benchmarks twice, against the library at COMMIT and against the working
# tree, and runs the two builds alternately. BIN must be an absolute path.
set -euo pipefail
commit=$1 bin=$2 go=${GO:-go}
shift 2
old=$bin/old

rm -rf "$old"
mkdir -p "$old"
git archive "$commit" go.mod go.sum pkg | tar -x -C "$old"
cp -r internal "$old"
cp benchmarks/go.mod "$old/benchmarks.mod"
cp benchmarks/go.sum "$old/benchmarks.sum"
"$go" mod edit -replace="github.com/protocluster/workshop=$old" "$old/benchmarks.mod"

# The tag "released" omits the workloads that 7abffdc cannot compile.
build_old=("$go" build -C benchmarks -modfile="$old/benchmarks.mod" -mod=mod -o "$bin/benchmarks-old")
"${build_old[@]}" . 2>/dev/null || "${build_old[@]}" -tags=released .
"$go" build -C benchmarks -o "$bin/benchmarks" .
"$bin/benchmarks" -against "$bin/benchmarks-old" "$@"
