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
	innermost bool   // only the runtime's frames are above it
}

// line returns the file and line of f, such as "kinds.go:52".
func (f frame) line() string {
	line, _, _ := strings.Cut(f.place, " ")
	return line
}

func (f frame) sending() bool { return f.innermost && strings.HasPrefix(f.state, "chan send") }

func (f frame) locked() bool { return strings.Contains(f.state, "Mutex") }

func (f frame) running() bool { return strings.HasPrefix(f.state, "runn") }

var (
	goroutine = regexp.MustCompile(`^goroutine \d+ .*?\[([^\]]*)\]:`)
	file      = regexp.MustCompile(`([^/\\\s]+\.go:\d+)`)
)

// frames extracts the learner's frames from a crash dump. It matches on function names
// rather than file paths, because an overlay may substitute a file from another
// directory.
func frames(e *course.Exercise, lines []string) stack {
	var s stack
	state, count, top := "", 0, 0 // top is the line of the goroutine's first frame outside the runtime
	for i, line := range lines {
		text := strings.TrimSpace(line)
		if m := goroutine.FindStringSubmatch(text); m != nil {
			state, _, _ = strings.Cut(m[1], ",")
			count, top = count+1, i+1
			continue
		}
		if i == top && strings.HasPrefix(text, "runtime.") {
			top += 2
		}
		_, function, mine := strings.Cut(text, "/"+e.LearnerDir()+".")
		if !mine || i+1 >= len(lines) {
			continue
		}
		where := file.FindString(lines[i+1])
		if where == "" {
			continue
		}
		name, _, created := strings.Cut(function, " in goroutine")
		if arguments := strings.LastIndex(name, "("); !created && arguments > 0 {
			name = name[:arguments]
		}
		s = append(s, frame{goroutine: count, state: state, place: path.Base(where) + " in " + name, innermost: i == top})
	}
	return s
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
