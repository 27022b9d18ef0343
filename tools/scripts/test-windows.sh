#!/bin/sh
# Follows a learner through the agendas one-day and whole-cluster, and the parts lab, with a Windows toolchain under
# Wine, in a copy of the last commit. DIR holds the toolchain from wine-go.sh, and keeps its build cache between runs.
#
#   test-windows.sh DIR
set -eu
dir=$(cd "$1" && pwd)
${GO:-go} mod download

clone="$dir/my workshop" # home directories on Windows often have a space
rm -rf "$clone"
mkdir "$clone"
git archive HEAD | tar -x -C "$clone"
cd "$clone"

# Wine's services inherit the output of the first program, and would keep it open. So start them here.
export WINEPREFIX="$dir/prefix"
wineserver -w
wineserver -p
trap 'wineserver -k' EXIT
"$dir/win" wineboot </dev/null >/dev/null 2>&1

# expect STATUS TEXT COMMAND... runs a Windows command, and checks its exit status and its output.
expect() {
	want=$1 text=$2 got=0
	shift 2
	echo "$*"
	output=$("$dir/win" "$@" </dev/null 2>&1) || got=$?
	if [ "$got" != "$want" ] || ! printf '%s\n' "$output" | grep -qF "$text"; then
		printf '%s\n\nThe exit status is %s. Want %s, and output that contains "%s".\n' "$output" "$got" "$want" "$text" >&2
		exit 1
	fi
}

# solve DIR saves an exercise's reference solution as the learner's code, with Windows line endings.
solve() {
	for stub in "exercises_test/testdata/stubs/$1"/*.txt; do
		file=$1/$(basename "$stub" .txt)
		sed 's/$/\r/' "solutions/$file" >"chapters/$file"
	done
	if [ "$1" = chapter4/19_whole ]; then # its solution has more files than its stub
		cp "solutions/$1/host.go" "solutions/$1/views.go" "chapters/$1"
	fi
}

# follow SCORE... solves the rest of the agenda. The arguments are the scores of its visits to the wallet lab.
follow() {
	while exercise=$(printf '%s\n' "$output" | sed -n 's|^  read   chapters/\(.*\)/[A-Z]*\.md$|\1|p') && [ -n "$exercise" ]; do
		if [ "$exercise" = chapter4/walletlab ]; then
			# The one-day agenda leads here after 4.14, 4.16 and 4.17.
			expect $(($1 < 5)) "$1 of 5 scenarios pass" go tool workshop lab wallet
			shift
			expect 0 'steps done' go tool workshop next
			continue
		fi
		echo "Solving $exercise"
		solve "$exercise"
		expect 0 'tests pass' go tool workshop test
	done
	expect 0 'finished the agenda' go tool workshop next
}

expect 0 'You are on First actor' go tool workshop start -agenda one-day
expect 1 'Not implemented yet' go tool workshop test
(cd chapters/chapter1/04_ask && expect 0 'Ask, hint 1' go tool workshop hint)
expect 1 'FAIL  lease      stand-in   a zombie' go tool workshop lab parts lease -consul fake

solve chapter1/01_first
expect 0 'To restore it' go tool workshop reset -yes 1.1
printf '%s\n' "$output" | sed -n 's/^  copy /copy /p' >restore.bat
expect 0 copy cmd /c restore.bat
expect 0 'No differences' go tool workshop diff -yes 1.1

expect 0 'You are on First actor' go tool workshop next
follow 0 3 5

expect 0 'You are on' go tool workshop start -agenda whole-cluster
expect 0 'You are on Whole cluster' go tool workshop next
follow
expect 0 'No zombie' go tool workshop lab whole -consul fake

for part in 01_kinds 03_placement 04_lookup 15_lease 06_failover 07_eviction 20_wiring 16_wallet; do
	solve "chapter4/$part"
done
expect 0 'All eight parts are yours' go tool workshop lab parts -consul fake

expect 0 ok go test -vet=off -short -run 'TestExamine|TestStore$|TestWindows' ./exercises_test/internal/hang \
	./pkg/protocluster/state/sqlite ./pkg/protocluster/testkit/internal/explore
