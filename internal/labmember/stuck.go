package labmember

import (
	"cmp"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/wholewire"
)

// A call is stuck if every sample finds it. Together the samples take longer than any start or stop of a scene.
const (
	samples        = 4
	sampleInterval = 400 * time.Millisecond
)

// labFrame matches a frame of a stack trace that is in an exercise, or in the code that hosts the exercises. Its groups are the
// function, and then the place if it is in an exercise.
var labFrame = regexp.MustCompile(`(?m)^\S*?\.((?:\(\*?\w+(?:\[\.\.\.\])?\)\.)?[\w.]+)(?:\[\.\.\.\])?\(.*\n` +
	`\t.*(?:(chapters/chapter4/\d\d_\w+/[^/\n]+\.go:\d+)|` +
	`chapters/chapter4/(?:parts|walletlab|wholenode)/|internal/(?:labmember|wallet/member)/)`)

// A frame is a match of labFrame.
type frame struct {
	partCall

	isHost bool
}

// framesOf returns the frames in the stack trace of one goroutine, starting with the innermost.
func framesOf(stack string) (frames []frame) {
	for _, match := range labFrame.FindAllStringSubmatch(stack, -1) {
		frames = append(frames, frame{function: match[1], place: match[2], isHost: match[2] == ""})
	}
	return frames
}

// waiting matches the state of a goroutine that may be waiting for a timer.
var waiting = regexp.MustCompile(`^(select|sleep|chan receive)[],]`)

// A partCall is where a goroutine is in the code of a part.
type partCall struct{ function, place string }

// inspect reports the stuck calls whose place contains the given text.
func (p *Process) inspect(place string) {
	for _, call := range stuckCalls() {
		if strings.Contains(call.place, place) {
			p.Report(wholewire.Event{Kind: wholewire.Stuck, Function: call.function, Text: call.place})
		}
	}
	p.Report(wholewire.Event{Kind: wholewire.Inspected})
}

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
// for the member or the store, for its next sweep or for its next attempt, and a part's own goroutines.
func partCalls(stacks string) map[string]partCall {
	calls := map[string]partCall{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		frames := framesOf(stack)
		isCalledByHost := slices.ContainsFunc(frames, func(f frame) bool { return f.isHost }) ||
			strings.Contains(stack, "chapters/chapter4/parts/") // the member may have started the goroutine
		if !isCalledByHost || frames[0].isHost {
			continue
		}

		call := frames[0].partCall
		goroutine, state, _ := strings.Cut(stack, " [")
		isPausing := strings.Contains(call.place, "/20_wiring/") && waiting.MatchString(state)
		if call.function != "(*Passivator).Run" && !isPausing {
			calls[goroutine] = call
		}
	}
	return calls
}

func allStacks() string {
	buffer := make([]byte, 4<<20) // enough for the thousand goroutines of a busy scene
	return string(buffer[:runtime.Stack(buffer, true)])
}
