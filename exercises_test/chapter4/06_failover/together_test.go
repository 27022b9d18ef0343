package failover_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// The other tests check the rules one by one. These check them together, and run once the others pass.

func TestRound3_FollowsAllRules(t *testing.T) {
	story.Model(t, 80, "In any sequence of calls, the gate does what the README says.", func(p *story.Play) []story.Move {
		g := newGenerator(p)
		return []story.Move{
			{Weight: 20, Do: g.anyAdmit},
			{Weight: 16, Do: g.anyMemberChanges},
			{Weight: 8, Do: g.timePasses},
			{Weight: 4, Do: g.nextLeaseExpires},
			{Weight: 3, Do: g.anyStaleView},
			{Weight: 2, Do: g.sameMembersAgain},
			{Weight: 1, Do: g.changeDuringAdmit},
		}
	})
}

// A generator takes random steps with a model. It plays the registry.
type generator struct {
	*model
	epoch    uint64                    // of the registry's next view
	statuses map[string]cluster.Status // of every member so far
	missing  map[string]bool
}

// memberIDs has the generator's members, in the order of a view. n1.2 is n1 after a restart.
var memberIDs = []string{"n1", "n1.2", "n10", "n2"}

func newGenerator(p *story.Play) *generator {
	term := story.Pick(p, 2*time.Second, 7*time.Second, 10*time.Millisecond, time.Hour)
	begin := story.Pick(p, noon(), noon().AddDate(-40, 0, 0).Add(123456789)) // after and before the bubble's clock
	g := &generator{model: newModel(p, term, begin), statuses: map[string]cluster.Status{}, missing: map[string]bool{}}
	g.epoch = story.Pick[uint64](p, 1, 0, 8, 0, 1<<32-2, 1<<63-2)
	for id := range strings.FieldsSeq(story.Pick(p, "n1", "n1 n2", "", "n1 n2 n10", "n1 n2 n10")) {
		g.statuses[id] = cluster.Up
	}
	return g
}

// nextView returns the registry's members under a new epoch.
func (g *generator) nextView() *cluster.View {
	v := &cluster.View{Epoch: g.epoch}
	g.epoch++
	for _, id := range memberIDs {
		if status, known := g.statuses[id]; known && !g.missing[id] {
			address, _, _ := strings.Cut(id, ".")
			v.Members = append(v.Members, cluster.Member{ID: id, Address: address + ":8080", Kinds: []string{"user", "cart"}, Status: status})
		}
	}
	return v
}

// anyMemberChanges changes a member in the registry. The gate may miss that view, and so see several changes at once.
func (g *generator) anyMemberChanges() {
	const removed = cluster.Down + 1
	id := story.Pick(g.Play, "n1", "n2", "n1.2", "n10")
	next := story.Pick(g.Play, cluster.Up, removed, cluster.Leaving, cluster.Down, cluster.Joining, cluster.Up, removed)
	switch status := g.statuses[id]; {
	case next == removed:
		g.missing[id] = true
	case g.missing[id] && status >= cluster.Leaving: // it is gone for good
	default:
		g.statuses[id], g.missing[id] = max(status, next), false
	}

	if v := g.nextView(); story.Pick(g.Play, true, true, false) {
		g.change(v)
	}
}

func (g *generator) sameMembersAgain() { g.Repeat(g.Many(), func(int) { g.change(g.nextView()) }) }

func (g *generator) anyStaleView() {
	if len(g.views) == 0 {
		return
	}
	epoch := story.Pick(g.Play, g.current().Epoch, g.views[max(len(g.views)-2, 0)].Epoch, g.views[0].Epoch, 0)
	members := story.Pick(g.Play, nil, []string{"n1", "n2"}, []string{"n1 leaving", "n2 leaving"}, []string{"n1 down", "n2 down"})
	g.change(view(epoch, members...))
}

func (g *generator) timePasses() {
	g.now += story.Pick(g.Play, g.term, g.term/2, g.term/4, g.term/4, g.term/10, time.Nanosecond, 3*g.term)
}

// nextLeaseExpires moves to the instant when the next lease expires, or just before it.
func (g *generator) nextLeaseExpires() {
	if i := slices.IndexFunc(g.views, func(v installed) bool { return v.at+g.term > g.now }); i >= 0 {
		g.now = g.views[i].at + g.term - story.Pick(g.Play, 0, time.Nanosecond)
	}
}

func (g *generator) anyAdmit() { g.admit(story.Pick(g.Play, user1, user2, cart1), g.anyLease()) }

var otherZone = time.FixedZone("east", 3600)

// anyLease returns a lease that is usually valid. Its time is in another zone, which must make no difference.
func (g *generator) anyLease() failover.Lease {
	epoch := g.validLease().Epoch
	left := story.Pick(g.Play, g.term, g.term, g.term/10, time.Nanosecond, 5*g.term, g.term, 0, -g.term)
	lease := failover.Lease{
		Epoch: story.Pick(g.Play, epoch, epoch, epoch, epoch, epoch, epoch, epoch, epoch, epoch+1, epoch-1, 0),
		Until: g.begin.Add(g.now + left).In(otherZone),
	}
	if left < 0 && story.Pick(g.Play, false, true) {
		lease.Until = time.Time{}
	}
	return lease
}

// changeDuringAdmit calls Change, with a later time, while Admit is inside Owner. That must not alter the answer.
func (g *generator) changeDuringAdmit() {
	id, lease := story.Pick(g.Play, user1, user2, cart1), g.validLease()
	switch member := story.Pick(g.Play, "n1", "n2", "n10"); story.Pick(g.Play, "fails", "leaves", "stays") {
	case "fails":
		g.missing[member] = true
	case "leaves":
		g.statuses[member] = max(g.statuses[member], cluster.Leaving)
	}
	v, later := g.nextView(), g.now+story.Pick(g.Play, 0, g.term/2, g.term)

	gone := make(chan []cluster.Member, 1)
	interrupt := func() {
		g.Note("while that call is inside Owner, at %v: Change(%v)", later, g.keep(v))
		g.Go(func() { gone <- g.gate.Change(g.begin.Add(later), v) })
		g.Rest() // until Change has returned, or waits for the gate's lock
		g.overtaken.Store(len(gone) > 0)
	}
	g.inOwner.Store(&interrupt)
	g.admit(id, lease)
	g.overtaken.Store(false)

	g.now = later
	if interrupted := g.inOwner.Swap(nil) == nil; interrupted {
		g.checkChange(v, <-gone)
	} else {
		g.change(v)
	}
}

func TestRound3_HasNoSizeLimit(t *testing.T) {
	advice := story.Failure{Lesson: "Check for a fixed limit. The gate may forget a view only because of its age."}
	story.Script(t, "The rules hold for thousands of views and members.", advice, func(p *story.Play) {
		const many = 2100
		m, epoch := newModel(p, term, noon()), uint64(0)
		change := func(members ...string) {
			epoch++
			slices.Sort(members)
			m.change(view(epoch, members...))
		}
		admitBoth := func() {
			m.admit(user1, m.validLease())
			m.admit(user2, m.validLease())
		}
		crowd := func(status string) (members []string) {
			for i := range many {
				members = append(members, fmt.Sprintf("m%04d%s", i, status))
			}
			return members
		}

		// n1 fails before many views, and n10 after them.
		change("n1", "n10")
		m.now = 10 * time.Second
		p.Repeat(many, func(int) {
			change("n10")
			m.now += term / 10_000
		})
		m.admit(user1, m.validLease())
		change()
		admitBoth()

		// n1 leaves before many other members, and n10 after them.
		m = newModel(p, term, noon())
		change(append(crowd(""), "n1", "n10")...)
		m.now = 10 * time.Second
		change(append(crowd(""), "n1 leaving", "n10")...)
		change(append(crowd(" leaving"), "n10")...)
		change("n10 leaving")
		change()
		admitBoth()

		// n1 and n10 fail together with many other members.
		m = newModel(p, term, noon())
		change(append(crowd(""), "n1", "n10")...)
		m.now = 10 * time.Second
		change()
		admitBoth()
	})
}
