package hang

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// call is a goroutine that is running the learner's code.
type call struct {
	state    string  // "running", "sync.Mutex.Lock", "chan receive (durable)"
	frames   []frame // in the learner's code, innermost first
	callback bool    // frames[0] has called code that is neither the learner's nor the standard library's
	foreign  bool    // such code is above any of the frames
	bubbled  bool    // the goroutine is in a bubble
	test     bool    // the goroutine runs a test function
}

type frame struct {
	function string // "(*Mailbox).Post"
	file     string
	line     int
}

func (f frame) place() string { return fmt.Sprintf("%s:%d", path.Base(f.file), f.line) }

var (
	header     = regexp.MustCompile(`^goroutine \d+ .*?\[([^,\]]*)([^\]]*)\]`)
	stackFrame = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.+):(\d+)`)
	// Only its file shows whose code a frame is, because an inlined closure is named after its caller.
	learnerFile = regexp.MustCompile(`/chapters/(?:chapter\d+|capstone)/`)
)

// parseCall parses one goroutine of a snapshot, and reports whether it is running the learner's code.
func parseCall(goroutine string) (call, bool) {
	head := header.FindStringSubmatch(goroutine)
	if head == nil {
		return call{}, false
	}
	c := call{state: head[1], bubbled: strings.Contains(head[2], "synctest bubble")}
	c.test = strings.Contains(goroutine, "\ntesting.tRunner(")
	foreign := false
	for _, m := range stackFrame.FindAllStringSubmatch(goroutine, -1) {
		if !learnerFile.MatchString(m[2]) {
			host, _, nested := strings.Cut(m[1], "/")
			foreign = foreign || nested && strings.Contains(host, ".")
			continue
		}
		if c.foreign = foreign; c.frames == nil {
			c.callback = foreign
		}
		_, name, _ := strings.Cut(path.Base(m[1]), ".")
		line, _ := strconv.Atoi(m[3]) // matched as digits
		c.frames = append(c.frames, frame{name, m[2], line})
	}
	return c, c.frames != nil
}

func (c call) in(states ...string) bool {
	return slices.ContainsFunc(states, func(state string) bool { return strings.HasPrefix(c.state, state) })
}

// locking reports whether the learner's code itself is waiting for a mutex.
func (c call) locking() bool { return !c.callback && c.in("sync.Mutex.", "sync.RWMutex.") }

func (c call) running() bool { return !c.in("chan ", "select", "sync.", "sleep", "IO wait") }

// activity describes what the goroutine is doing, as a predicate.
func (c call) activity() string {
	switch {
	case c.running():
		return "is still running"
	case c.callback:
		return "is waiting for a call to return"
	case c.locking():
		return "is waiting for a mutex"
	case c.in("chan send"):
		return "is waiting to send on a channel"
	case c.in("chan receive"):
		return "is waiting to receive from a channel"
	case c.in("select"):
		return "is waiting for a channel in a select"
	case c.in("sync.WaitGroup."):
		return "is waiting for a WaitGroup"
	case c.in("sync.Cond."):
		return "is waiting for a sync.Cond"
	case c.in("sleep"):
		return "is sleeping"
	}
	return "is blocked"
}

// onChannel reports whether the learner's code itself is blocked in a send, a receive or a select.
func (c call) onChannel() bool { return !c.callback && c.in("chan ", "select") }

// unmatched says what a call that is blocked on a channel lacks, as a clause.
func (c call) unmatched() string {
	switch {
	case strings.Contains(c.state, "nil chan"):
		return "the channel is nil"
	case c.in("chan send"):
		return "nothing is receiving from it"
	case c.in("chan receive"):
		return "nothing is sending on it"
	}
	return "none of its cases is ready"
}

func (c call) String() string {
	return fmt.Sprintf("%s %s at %s.", c.frames[0].function, c.activity(), c.frames[0].place())
}
