#!/usr/bin/env bash
# Usage: generate.sh PROTOGEN [-check]
#
# Runs tools/protogen on every directory of .proto files.
set -euo pipefail
shopt -s nullglob
module=github.com/protocluster/workshop
library=pkg/protocluster
grain=protoc-gen-go,protoc-gen-go-grain

"$@" -module $module $library/internal/proto
"$@" -module $module $library/remote/actorpb/proto
"$@" -module $module -plugins protoc-gen-go -I $library/cluster/grain/proto $library/cluster/grain/proto
"$@" -module $module -plugins $grain $library/cluster/grain/internal/proto $library/internal/testrig/{banktest,example}/proto cmd/internal/proto
"$@" -module $module -plugins $grain,protoc-gen-go-grpc $library/cluster/gateway/internal/proto
"$@" -plugins $grain -I chapters/capstone/theater chapters/capstone/theater
"$@" -plugins $grain chapters/capstone/market

# In exercises, the generated code goes next to each solution.
# With -I, a file has the same name in every copy of an exercise.
exercises=$(for file in solutions/*/*/*.proto exercises_test/testdata/*/*/*/*/*.proto; do dirname "$file"; done | sort -u)
{ sed 's/^/-I=/' <<<"$exercises" && echo "$exercises"; } | xargs "$@" -plugins $grain,protoc-gen-go-grpc

(cd tools/conformance && "$@" -module $module/tools/conformance -plugins $grain internal/proto)
(cd docs/guides/chargers && "$@" -plugins $grain chargerpb)

cd benchmarks
"$@" -module $module/benchmarks internal/proto
"$@" -module $module/benchmarks -plugins protoc-gen-go internal/service/internal/proto
"$@" -module $module/benchmarks -plugins $grain internal/path/internal/proto
