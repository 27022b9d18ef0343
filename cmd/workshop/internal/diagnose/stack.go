package diagnose

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// stack holds the frames of a crash dump that are in the learner's code.
type stack []frame

type frame struct {
	goroutine int    // position of the goroutine in the dump
	state     string // goroutine state: "running", "sync.Mutex.Lock", "chan receive"
	place     string // "kinds.go:52 in (*Registry).Register"
	bubbled   bool   // the goroutine is in a synctest bubble
	innermost bool   // only the runtime's frames are above it
}

// line returns the file and line of f, such as "kinds.go:52".
func (f frame) line() string {
	line, _, _ := strings.Cut(f.place, " ")
	return line
}

func (f frame) sending() bool { return f.innermost && strings.HasPrefix(f.state, "chan send") }

func (f frame) locked() bool { return strings.Contains(f.state, "Mutex") }

// running includes system calls, where a loop that prints spends most of its time.
func (f frame) running() bool { return strings.HasPrefix(f.state, "runn") || f.state == "syscall" }

var (
	goroutine = regexp.MustCompile(`^goroutine \d+ .*?\[([^\]]*)\]`)
	file      = regexp.MustCompile(`([^/\\\s]+\.go:\d+)`)
)

// frames extracts the learner's frames from a crash dump. It matches on files rather than functions, because
// an inlined closure, such as the iterator of maps.Keys, is named after its caller.
func frames(e *course.Exercise, lines []string) stack {
	own := regexp.MustCompile(`/(?:` + strings.Join(learnerDirs(e), "|") + `)/([^/]+\.go:\d+)(?: \+0x.*)?\s*$`)
	var s stack
	inBubble := false
	state, count, top := "", 0, 0 // top is the line of the goroutine's first frame outside the runtime
	for i, line := range lines {
		text := strings.TrimSpace(line)
		if m := goroutine.FindStringSubmatch(text); m != nil {
			state, _, _ = strings.Cut(m[1], ",")
			count, top, inBubble = count+1, i+1, strings.Contains(m[1], bubbleMark)
			continue
		}
		if i == top && strings.HasPrefix(text, "runtime.") {
			top += 2
		}
		if i+1 == len(lines) {
			break
		}
		if where := own.FindStringSubmatch(lines[i+1]); where != nil {
			s = append(s, frame{goroutine: count, state: state, bubbled: inBubble,
				place: where[1] + " in " + functionName(text), innermost: i == top})
		}
	}
	return s
}

// decoration matches what a dump adds to a function's name: the types, the arguments, and the goroutine that called it.
var decoration = regexp.MustCompile(`\[.*\]|\([^()]*\)$| in goroutine \d+$`)

// functionName returns the function in the first line of a frame, without its package.
func functionName(line string) string {
	_, name, _ := strings.Cut(path.Base(decoration.ReplaceAllString(line, "")), ".")
	return name
}

// learnerDirs returns patterns for the directories whose code is the learner's. A lab or a stage also runs
// the code of other exercises.
func learnerDirs(e *course.Exercise) []string {
	dirs := []string{regexp.QuoteMeta(e.LearnerDir()), `chapters/chapter\d+/\d\w+`}
	if earlier, _ := e.Stages(); len(earlier) > 0 {
		dirs = append(dirs, regexp.QuoteMeta(earlier[0].LearnerDir()))
	}
	return dirs
}

const bubbleMark = "synctest bubble"

// bubbled returns the part of a dump that describes the goroutines in a bubble, without the one that waits for it.
func bubbled(dump []string) (lines []string) {
	keep := false
	for _, line := range dump {
		if m := goroutine.FindStringSubmatch(strings.TrimSpace(line)); m != nil {
			keep = strings.Contains(m[1], bubbleMark) && strings.Contains(m[1], "(durable)")
		}
		if keep {
			lines = append(lines, line)
		}
	}
	return lines
}

var providedCall = regexp.MustCompile(`/workshop/(?:pkg|exercises_test)/(?:\w+/)*(\S+)\(.*\)$`)

// providedPlaces returns the distinct locations in the library and the tests that a dump has.
func providedPlaces(dump []string) []string {
	var s stack
	for i := 1; i < len(dump); i++ {
		call, where := providedCall.FindStringSubmatch(dump[i-1]), file.FindString(dump[i])
		if call != nil && where != "" {
			s = append(s, frame{place: where + " in " + call[1]})
		}
	}
	return s.where()
}

// crashed returns the frames of the first goroutine of the dump, which is the one that crashed.
func (s stack) crashed() stack {
	return slices.DeleteFunc(slices.Clone(s), func(f frame) bool { return f.goroutine > 1 })
}

// where returns the distinct locations in s.
func (s stack) where() []string {
	var places []string
	for _, f := range s {
		if !slices.Contains(places, f.place) {
			places = append(places, f.place)
		}
	}
	return places
}

// suspectsFirst moves the frames that best explain a hang to the front: those that run, if the process
// was busy, and otherwise those that wait for a mutex. The other goroutines usually wait for them.
func (s stack) suspectsFirst(busy bool) stack {
	suspect := frame.locked
	if busy && slices.ContainsFunc(s, frame.running) {
		suspect = frame.running
	}
	return s.startingWith(suspect)
}

// startingWith returns a copy of s in which the suspects come first.
func (s stack) startingWith(suspect func(frame) bool) stack {
	others := slices.DeleteFunc(slices.Clone(s), suspect)
	return append(slices.DeleteFunc(slices.Clone(s), func(f frame) bool { return !suspect(f) }), others...)
}

// recursion returns the frames of a goroutine that is in the same place many times over, or nil if
// there is none.
func (s stack) recursion() stack {
	const many = 10 // a dump has at most 100 frames of each goroutine
	seen := map[frame]int{}
	for _, f := range s {
		if seen[f]++; seen[f] > many {
			return slices.DeleteFunc(slices.Clone(s), func(other frame) bool { return other.goroutine != f.goroutine })
		}
	}
	return nil
}
