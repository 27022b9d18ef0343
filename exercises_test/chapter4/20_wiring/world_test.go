package wiring_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/chapters/chapter4/parts"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	latency = time.Millisecond
	// longestLease is the most that the exercise Lease allows.
	longestLease = 5 * time.Second
	// recovery is more than a cluster needs after a fault: a heartbeat, the gate's wait of six seconds, and a pause.
	recovery = 9 * time.Second
)

// A world is a cluster on a simulated network. Its members are those of the parts lab, and run the learner's Wiring.
type world struct {
	referee
	story *story.Story

	processes map[string]*process // the latest at each address
	epoch     int
	listed    map[string][]string // the registry's members, with their kinds
	actors    map[cluster.Identity]*counter
	handled   map[string]bool // by message
	noted     map[*call]step  // the latest outcome of Send that the story has
	losses    map[loss]int    // how many more of each are due
	work      time.Duration   // that an actor needs for a message
	trespass  bool            // the failure is that an actor has run where it must not
}

// A loss is something that a failing connection loses.
type loss string

const (
	aMessage loss = "message"
	aReply   loss = "reply"
	aLookup  loss = "lookup"
)

// inWorld runs an example on a cluster of n1, n2 and n3.
func inWorld(t *testing.T, claim string, example func(w *world)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) { runWorld(t.Context(), s, example) })
}

func runWorld(ctx context.Context, s *story.Story, scenario func(w *world)) {
	needParts(ctx, s)
	w := &world{
		story:     s,
		processes: map[string]*process{}, listed: map[string][]string{}, actors: map[cluster.Identity]*counter{},
		handled: map[string]bool{}, noted: map[*call]step{}, losses: map[loss]int{},
	}
	w.ctx, w.cancel = context.WithCancel(ctx)
	defer w.end()

	s.Lanes("n1", "n2", "n3", "n4")
	for _, name := range []string{"n1", "n2", "n3"} {
		w.start(name)
		w.wait(7 * latency)
	}
	w.wait(recovery)
	s.Restart()
	scenario(w)
}

// note adds to the story until a rule is broken.
func (w *world) note(who, format string, args ...any) {
	if w.ctx.Err() == nil {
		w.story.Note(who, format, args...)
	}
}

// wait lets the cluster run for d, and ends the test as soon as a rule is broken.
func (w *world) wait(d time.Duration) {
	story.Sleep(w.ctx, d)
	synctest.Wait()
	w.locked(w.checkDeadlines)

	f, stub := w.verdict()
	if f == nil {
		return
	}
	w.story.Need(stub, *f)
	if w.trespass {
		lesson := blame(w.ctx, nil)
		lesson.Happened = f.Happened
		f = &lesson
	}
	w.story.Fatal(*f)
}

// call begins a call on a member. It has no deadline if timeout is 0.
func (w *world) call(from string, id cluster.Identity, timeout time.Duration) (c *call) {
	p := w.processes[from]
	w.locked(func() { c = w.newCall(p.ctx, id, timeout) })
	w.note(from, "calls %s with %s", id, c.message)

	go func() {
		reply, err := p.member.Call(c.ctx, parts.Identity{Kind: id.Kind, Name: id.Identity}, c.message)
		if errors.Is(err, parts.ErrUnknownKind) {
			err = wiring.ErrUnknownKind
		}
		view := hosted
		if id.Kind != "user" {
			view = unhosted
		}

		w.mu.Lock()
		defer w.mu.Unlock()
		if err != nil {
			w.note(from, "%s fails", c.message)
		}
		w.checkResult(c, view, reply, err)
	}()
	w.wait(0)
	return c
}

// finish waits until every call has returned.
func (w *world) finish() {
	const limit = 3 * recovery
	for began := time.Now(); ; w.wait(100 * time.Millisecond) {
		var open int
		w.locked(func() {
			open = slices.IndexFunc(w.calls, func(c *call) bool { return !c.returned })
			if open >= 0 && time.Since(began) > limit {
				w.fail(story.Failure{
					Lesson: "Check that each attempt looks the actor up again, and that admit accepts the owner.",
					Read:   "what-to-write",
				}, "%s had no reply after %v, although a healthy member owns it.", w.calls[open], limit)
			}
		})
		if open < 0 {
			w.wait(0)
			return
		}
	}
}

// ask makes a call that must succeed, and returns its reply.
func (w *world) ask(from string, id cluster.Identity) string {
	c := w.call(from, id, 0)
	w.finish()
	w.story.Need(c.err, story.Failure{Happened: c.String() + " failed.", Read: "what-to-write"})
	w.note(from, "%s returns %q", c.message, c.answer)
	return c.answer
}

func (w *world) lose(l loss) { w.locked(func() { w.losses[l]++ }) }

// loses reports whether the network loses l now.
func (w *world) loses(l loss) (isLost bool) {
	w.locked(func() {
		isLost = w.losses[l] > 0
		w.losses[l] = max(w.losses[l]-1, 0)
	})
	return isLost
}

// drop removes a member from the registry's view.
func (w *world) drop(name string) {
	w.note(name, "is dropped by the registry")
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.listed[name] != nil {
		delete(w.listed, name)
		w.epoch++
	}
}

// userOf returns a user that Placement assigns to the first of the owners among n1 to n3. If there is a second, it
// takes the user once n4 has joined.
func userOf(owners ...string) cluster.Identity {
	for i := 1; ; i++ {
		before, after := ownerOf(user(i), "n1", "n2", "n3"), ownerOf(user(i), "n1", "n2", "n3", "n4")
		if slices.Equal([]string{before, after}[:len(owners)], owners) {
			return user(i)
		}
	}
}

func ownerOf(id cluster.Identity, names ...string) string {
	var members []cluster.Member
	for _, name := range names {
		members = append(members, cluster.Member{ID: name, Address: name, Kinds: []string{"user"}, Status: cluster.Up})
	}
	owner, _ := placement.Owner(id, members) // every member is eligible
	return owner.Address
}

// A counter is an actor that counts its messages, and checks that it may run.
type counter struct {
	host  *process
	id    cluster.Identity
	count int
}

func (p *process) startCounter(id parts.Identity) parts.Actor {
	a := &counter{host: p, id: cluster.Identity{Kind: id.Kind, Identity: id.Name}}
	a.whileUp(func(w *world) {
		w.note(p.name, "starts %s", id)
		if old := w.actors[a.id]; old != nil && old.host.isUp() {
			w.failToStop("%s started %s while it was still active on %s.", p.name, id, old.host.describe())
		}
		a.checkHost("started " + id.String())
		w.actors[a.id] = a
	})
	return a
}

func (a *counter) Receive(message string) string {
	var work time.Duration
	a.whileUp(func(w *world) {
		w.note(a.host.name, "%s handles %s", a.id, message)
		a.checkHost(fmt.Sprintf("let %s handle %s", a.id, message))
		if w.handled[message] {
			c := w.callWith(message)
			w.fail(story.Failure{
				Misconception: "a-second-check-is-safer",
				Lesson:        "An error from Receive becomes a refusal, and the caller retries. Once the actor has run, return its reply.",
				Otherwise:     "Receive must call its function only once.",
				Read:          "before-every-start-and-every-message",
			}.If(c.steps[refused] > 0), "%s handled %s twice.", a.id, message)
		}
		w.handled[message] = true
		work = w.work
	})
	story.Sleep(a.host.ctx, work)
	a.count++
	return fmt.Sprintf("%s on %s: %d", a.id, a.host.name, a.count)
}

func (a *counter) Stop() {
	a.whileUp(func(w *world) {
		w.note(a.host.name, "stops %s", a.id)
		delete(w.actors, a.id)
	})
}

// whileUp calls f with the world's mutex held, unless the actor's member has crashed.
func (a *counter) whileUp(f func(w *world)) {
	a.host.w.locked(func() {
		if a.host.isUp() {
			f(a.host.w)
		}
	})
}

// checkHost checks that the actor's member has no reason to know that it must stop. The caller holds the world's mutex.
func (a *counter) checkHost(action string) {
	p := a.host
	if silence := time.Since(p.renewed); silence > longestLease {
		p.w.failToStop("%s %s after its lease had expired, %.1fs after its last heartbeat.", p.name, action, silence.Seconds())
	}
	owner := ownerOf(a.id, slices.Collect(maps.Keys(p.view.Members))...)
	if owner != p.name && time.Now().After(p.viewedAt) {
		p.w.failToStop("%s %s, although its own view assigns that identity to %s.", p.name, action, owner)
	}
}

// failToStop reports an actor that has run where it must not. The caller holds w.mu.
func (w *world) failToStop(format string, args ...any) {
	if w.ctx.Err() == nil {
		w.trespass = true
		w.fail(story.Failure{}, format, args...)
	}
}
