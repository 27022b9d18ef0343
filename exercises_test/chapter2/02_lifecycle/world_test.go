package lifecycle_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	lifecycle "github.com/protocluster/workshop/chapters/chapter2/02_lifecycle"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// userMessage is a user message, as opposed to one that Life posts for itself.
type userMessage string

// host is a fake lifecycle.Host that records what happens to its actor.
type host struct {
	*lifecycle.Life
	s    *story.Story
	work func(message any) // the actor's handler

	mu       sync.Mutex
	queue    []any
	log      []string // events, in order
	rejected []string // messages that Receive rejected
	current  string   // the message being handled
	nested   string   // describes the first time two messages overlapped
}

func newHost(s *story.Story) *host {
	h := &host{s: s, work: func(any) {}}
	h.Life = lifecycle.New(h)
	return h
}

// name returns the name of a message in the log, such as Started or m1.
func name(message any) string {
	switch m := message.(type) {
	case userMessage:
		return string(m)
	default:
		return strings.TrimPrefix(fmt.Sprintf("%T", m), "*actor.")
	}
}

func (h *host) Post(message any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.queue = append(h.queue, message)
}

func (h *host) Handle(message any) {
	h.mu.Lock()
	before := h.current
	if before != "" && h.nested == "" {
		h.nested = name(message) + " while handling " + before
	}
	h.current = name(message)
	h.log = append(h.log, name(message))
	h.mu.Unlock()
	h.s.Note("actor", "handles %s", name(message))
	h.work(message)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.current = before
}

func (h *host) StopChildren() { h.add("children", "have stopped") }
func (h *host) Ended()        { h.add("host", "Ended is called") }

func (h *host) add(who, what string) {
	h.s.Note(who, "%s", what)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.log = append(h.log, who)
}

// next passes the first queued message to Receive. It returns false if the queue is
// empty.
func (h *host) next() (any, bool, error) {
	h.mu.Lock()
	if len(h.queue) == 0 {
		h.mu.Unlock()
		return nil, false, nil
	}
	m := h.queue[0]
	h.queue = h.queue[1:]
	h.mu.Unlock()
	err := h.Receive(m)
	if _, sent := m.(userMessage); errors.Is(err, actor.ErrStopped) && sent { // ignore messages that Life posted for itself
		h.s.Note("actor", "rejects %s", name(m))
		h.rejected = append(h.rejected, name(m))
	}
	return m, true, err
}

// begin starts the actor with m1 already queued, then delivers m1.
func (h *host) begin() {
	h.Post(userMessage("m1"))
	h.Start()
	_, _, err := h.next()
	h.s.Need(err, story.Failure{Happened: "A newly started actor rejected its first message.", Lesson: "The actor hasn't been stopped, so Receive must handle the message and return nil.", Read: "starting"})
}

// stop notes a call to Stop and then makes it.
func (h *host) stop() {
	h.s.Note("", "Stop")
	h.Stop()
}

// run delivers messages until the queue is empty.
func (h *host) run() {
	for more := true; more; {
		_, more, _ = h.next()
	}
}

// mistakes holds the misconceptions that a wrong log reveals. The first match applies.
var mistakes = []struct{ symptom, misconception, read, lesson string }{
	{`(^| )actor\.St`, "", "the-shutdown-sequence", "The actor received a lifecycle message as a value. Send a pointer, such as " +
		"&actor.Stopping{}: a case for *actor.Stopping doesn't match the value actor.Stopping{}."},
	{`m1 Started`, "started-waits-its-turn", "starting", "An actor opens files and loads its state in Started, so it isn't ready for m1 before then."},
	{`PoisonPill`, "", "stop", "Handle the poison pill in Receive instead of passing it to the actor. It arrives as a pointer, *actor.PoisonPill."},
	{`Stopping.* m\d`, "works-while-it-stops", "the-shutdown-sequence", "An actor saves its state in Stopping, so any work it does after that is lost."},
	{`Stopped.* Stopped`, "stopped-twice", "stop", "An actor releases its resources in Stopped. By the second time, they may belong to another actor."},
	{`Stopped children`, "parents-first", "the-shutdown-sequence", "Children may depend on their parent until they have stopped, for example by " +
		"writing to a file that it opened. The parent closes the file in Stopped."},
	{`host Stopped`, "gone-before-stopped", "the-shutdown-sequence", "Ended releases the name and notifies watchers. They may start a replacement " +
		"immediately, while this actor is still closing its file."},
}

// expect fails the test unless the log equals want. It reports f if the log equals symptom,
// and otherwise looks for a known mistake in the log.
func (h *host) expect(want, symptom string, f story.Failure) {
	h.mu.Lock()
	got := strings.Join(h.log, " ")
	h.mu.Unlock()
	if got == want {
		return
	}
	f = f.If(got == symptom)
	f.Got, f.Want = got, want
	for _, m := range mistakes {
		if got != symptom && regexp.MustCompile(m.symptom).MatchString(got) {
			f.Misconception, f.Read, f.Lesson = m.misconception, m.read, m.lesson
			break
		}
	}
	h.s.Fatal(f)
}
