package main

import (
	"cmp"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// A call is stuck if every sample finds it. Together the samples take longer than any start or stop of a scene.
const (
	samples        = 4
	sampleInterval = 400 * time.Millisecond
)

// chapterFrame matches a frame of a stack trace that is in an exercise or in package parts. Its groups are the function, the place
// and the directory.
var chapterFrame = regexp.MustCompile(`(?m)^\S*?\.((?:\(\*?\w+\)\.)?[\w.]+)(?:\[\.\.\.\])?\(.*\n` +
	`\t.*(chapters/chapter4/(\d\d_\w+|parts)/[^/\n]+\.go:\d+)`)

// waiting matches the state of a goroutine that may be waiting for a timer.
var waiting = regexp.MustCompile(`^(select|sleep|chan receive)[],]`)

// A partCall is where a goroutine is in the code of a part.
type partCall struct{ function, place string }

// stuckCalls returns the calls from the member into a part that don't return, each place once. It returns immediately if there are none.
func stuckCalls() []partCall {
	stuck := partCalls(allStacks())
	for i := 1; i < samples && len(stuck) > 0; i++ {
		time.Sleep(sampleInterval)
		now := partCalls(allStacks())
		maps.DeleteFunc(stuck, func(goroutine string, call partCall) bool {
			return directory(now[goroutine].place) != directory(call.place)
		})
	}
	return slices.Compact(slices.SortedFunc(maps.Values(stuck), func(a, b partCall) int { return cmp.Compare(a.place, b.place) }))
}

func directory(place string) string { return place[:strings.LastIndex(place, "/")+1] }

// partCalls returns, by goroutine, the calls from the member that are in a part. It leaves out a part that is waiting
// for the member, for its next sweep or for its next attempt, and a part's own goroutines.
func partCalls(stacks string) map[string]partCall {
	calls := map[string]partCall{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		innermost := chapterFrame.FindStringSubmatch(stack)
		if innermost == nil || !strings.Contains(stack, "chapters/chapter4/parts/") {
			continue
		}

		function, place, dir := innermost[1], innermost[2], innermost[3]
		goroutine, state, _ := strings.Cut(stack, " [")
		isPausing := dir == "20_wiring" && waiting.MatchString(state)
		if dir != "parts" && function != "(*Passivator).Run" && !isPausing {
			calls[goroutine] = partCall{function, place}
		}
	}
	return calls
}

func allStacks() string {
	buffer := make([]byte, 4<<20) // enough for the thousand goroutines of a busy scene
	return string(buffer[:runtime.Stack(buffer, true)])
}
