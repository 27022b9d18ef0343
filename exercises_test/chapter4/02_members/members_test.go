package members_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	members "github.com/protocluster/workshop/chapters/chapter4/02_members"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Start reading here. n1 goes down and restarts. An event has a node, an incarnation, a status and an address.
func TestApply_RestartedNodeRejoins(t *testing.T) {
	s := story.Begin(t, "A restarted node rejoins, and events for its previous incarnation are ignored.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n1", 1, cluster.Down, "a"), event("n1", 2, cluster.Joining, "a"), event("n1", 2, cluster.Up, "a"))
	w.expect("[n1 up at a]", story.Failure{
		Misconception: "down-is-for-ever",
		Happened:      "n1 went down and restarted, but it is missing from the view.",
		Lesson: "An event with a higher incarnation means that the node has restarted, so it must replace the old one, even if " +
			"that one is down.",
		Read: "ordering-events",
	})
	w.apply(event("n1", 1, cluster.Down, "a"), event("n1", 1, cluster.Leaving, "a"))
	w.expect("[n1 up at a]", story.Failure{
		Misconception: "down-is-for-ever",
		Happened:      "Late events for n1's first incarnation removed its second one.",
		Lesson:        "An event for an old incarnation must not affect the current one.", Read: "ordering-events",
	})
}

// event returns an event for the given node, incarnation, status and address.
func event(id string, incarnation uint64, status cluster.Status, address string) members.Event {
	return members.Event{ID: id, Address: address, Kinds: []string{"user"}, Status: status, Incarnation: incarnation}
}

func text(e members.Event) string { return fmt.Sprintf("%s.%d %v", e.ID, e.Incarnation, e.Status) }

// watched is a view together with the changes it has reported.
type watched struct {
	s       *story.Story
	name    string // the member that holds the view
	view    members.View
	changes []string
}

// apply applies events and adds the resulting changes to the trace.
func (w *watched) apply(events ...members.Event) {
	for _, e := range events {
		changes, err := w.view.Apply(e)
		if err != nil {
			w.s.Need(w.s.Did("Apply("+text(e)+")", err), story.Failure{
				Happened: "Apply rejected an event with a valid ID and status.",
				Lesson:   "A stale or duplicate event is not an error. Ignore it.", Read: "what-to-write",
			})
		}
		note := text(e)
		for _, c := range changes {
			what := "joined at"
			if c.Left {
				what = "left"
			}
			w.changes = append(w.changes, fmt.Sprintf("%s.%d %s %s", c.Member.ID, c.Incarnation, what, c.Member.Address))
			note += ", reports: " + w.changes[len(w.changes)-1]
		}
		w.s.NoteAs(story.Message("provider", cmp.Or(w.name, "member"), ""), w.name, "%s", note)
	}
}

// sees formats the view as a string.
func (w *watched) sees() string {
	var all []string
	for _, m := range w.view.Members() {
		all = append(all, fmt.Sprintf("%s %v at %s", m.ID, m.Status, m.Address))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// expect fails the test unless the view equals want.
func (w *watched) expect(want string, f story.Failure) {
	if got := w.sees(); got != want {
		f.Got, f.Want = got, want
		w.s.Fatal(f)
	}
}

func TestApply_TracksEachStatus(t *testing.T) {
	s := story.Begin(t, "A node appears as joining, up and leaving, and disappears when it is down.")
	w := &watched{s: s}
	for _, row := range []struct {
		status cluster.Status
		want   string
	}{
		{cluster.Joining, "[n1 joining at a]"}, {cluster.Up, "[n1 up at a]"}, {cluster.Leaving, "[n1 leaving at a]"}, {cluster.Down, "[]"},
	} {
		w.apply(event("n1", 1, row.status, "a"))
		w.expect(row.want, story.Failure{
			Happened: fmt.Sprintf("The view is wrong after an event reported n1 as %v.", row.status),
			Lesson:   "Members must list each member with its latest status, and omit members that are down.", Read: "what-to-write",
		})
	}
	w.apply(event("n3", 1, cluster.Up, "c"), event("n2", 1, cluster.Up, "b"))
	w.expect("[n2 up at b, n3 up at c]", story.Failure{
		Happened: "Two nodes joined, first n3 and then n2.",
		Lesson:   "Members must list both nodes, sorted by ID, so that views with the same contents are equal.",
		Read:     "what-to-write",
	})
}

// arrivalOrderWins reports whether a late joining event replaces a newer up event.
func arrivalOrderWins() bool {
	var v members.View
	_, _ = v.Apply(event("n1", 1, cluster.Up, "a"))
	_, _ = v.Apply(event("n1", 1, cluster.Joining, "a"))
	return slices.ContainsFunc(v.Members(), func(m cluster.Member) bool { return m.Status == cluster.Joining })
}

// Five events describe a restart. They can arrive in 120 different orders.
func TestApply_IsOrderIndependent(t *testing.T) {
	s := story.Begin(t, "Five events produce the same view in any order.")
	events := []members.Event{
		event("n1", 1, cluster.Up, "a"), event("n1", 1, cluster.Leaving, "a"), event("n1", 1, cluster.Down, "a"),
		event("n1", 2, cluster.Joining, "b"), event("n1", 2, cluster.Up, "b"),
	}
	for i, order := range permutations(len(events)) {
		w := &watched{s: s, name: fmt.Sprint("order ", i+1)}
		for _, k := range order {
			w.apply(events[k])
		}
		w.expect("[n1 up at b]", story.Failure{
			Misconception: "trusts-arrival-order",
			Happened:      fmt.Sprintf("n1 left and rejoined at b. The events arrived in this order: %s.", sequence(events, order)),
			Lesson: "The network doesn't order messages from different senders. Decide which event is newer " +
				"from its contents, not from when it arrived.",
			Otherwise: "The view must not depend on the order of events. For each node, the highest incarnation wins, and within it " +
				"the latest status.",
			Read: "ordering-events",
		}.If(arrivalOrderWins()))
	}
}

func TestApply_IgnoresLateEventAfterDown(t *testing.T) {
	s := story.Begin(t, "A late event does not revive an incarnation that is down.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n2", 1, cluster.Up, "b"), event("n1", 1, cluster.Down, "a"))
	w.expect("[n2 up at b]", story.Failure{Happened: "n1 is down, and n2 is up.", Lesson: "Members must list the current members of the cluster.", Read: "what-to-write"})
	w.apply(event("n1", 1, cluster.Leaving, "a"), event("n1", 1, cluster.Up, "a"))
	w.expect("[n2 up at b]", story.Failure{
		Misconception: "forgets-the-dead",
		Happened:      "n1 was down, but reappeared when two late events for the same incarnation arrived.",
		Lesson:        "To recognize a stale event, you need the newer one to compare it with. Keep a tombstone for each member that is down.",
		Otherwise: "The view must not depend on the order of events. For each node, the highest incarnation wins, and within it the " +
			"latest status.",
		Read: "members-that-are-down",
	}.If(!arrivalOrderWins()))
	const many = 1100
	for n := range many {
		_, _ = w.view.Apply(event(fmt.Sprint("x", n), 1, cluster.Down, "x")) // the event is valid
	}
	s.Note("", "%d other nodes go down", many)
	w.apply(event("n1", 1, cluster.Up, "a"))
	w.expect("[n2 up at b]", story.Failure{
		Happened: fmt.Sprintf("n1 and %d other nodes were down. Then a late event for n1 arrived.", many),
		Lesson:   "An event can be arbitrarily late, so the view must keep every tombstone.", Read: "members-that-are-down",
	})
}

func TestApply_AcceptsAnyIncarnation(t *testing.T) {
	s := story.Begin(t, "Any uint64 is a valid incarnation, and the higher one wins.")
	const clock = 1_798_761_600_000_000_000 // nanoseconds since 1970
	for _, incarnation := range []struct{ former, later uint64 }{{clock, clock + 1}, {1<<63 - 1, 1 << 63}, {1, math.MaxUint64}} {
		up, leaving := event("n1", incarnation.later, cluster.Up, "b"), event("n1", incarnation.former, cluster.Leaving, "a")
		for _, events := range [][]members.Event{{leaving, up}, {up, leaving}} {
			w := &watched{s: s}
			w.apply(events...)
			w.expect("[n1 up at b]", story.Failure{
				Misconception: "one-number-for-both",
				Happened:      fmt.Sprintf("n1 was leaving in incarnation %d, and is up in incarnation %d.", incarnation.former, incarnation.later),
				Lesson: "Some nodes use their start time as the incarnation. It can need all 64 bits, so don't " +
					"pack a status into it or convert it to a float or an int.",
				Otherwise: "An event with a higher incarnation must replace the earlier one, whatever the two numbers and statuses " +
					"are.",
				Read: "ordering-events",
			}.If(!strings.Contains(w.sees(), "up at b") && !arrivalOrderWins()))
		}
	}
	w := &watched{s: s}
	w.apply(event("n2", 0, cluster.Joining, "a"))
	w.expect("[n2 joining at a]", story.Failure{
		Misconception: "the-unknown-are-in-life-zero",
		Happened:      "The first event for n2 reported it as joining, in incarnation 0.",
		Lesson: "The first event for a node must always be stored. Check whether you mistake it for the zero value that a map " +
			"returns for a missing key.",
		Read: "ordering-events",
	})
}

func TestApply_HandlesReusedAddress(t *testing.T) {
	s := story.Begin(t, "Two nodes with the same address are still two members.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n2", 1, cluster.Up, "a"), event("n1", 1, cluster.Leaving, "a"))
	f := story.Failure{
		Misconception: "address-is-identity",
		Happened:      "n2 started at address a while n1 was still listed there.",
		Lesson:        "Nodes are identified by ID, because addresses are reused. An event for n1 must not affect n2.",
		Read:          "ids-and-addresses",
	}
	w.expect("[n1 leaving at a, n2 up at a]", f)
	w.apply(event("n1", 1, cluster.Down, "a"))
	w.expect("[n2 up at a]", f)
	w.apply(event("n2", 2, cluster.Up, "b"))
	f.Happened = "n2 restarted at a different address."
	w.expect("[n2 up at b]", f)
}

func TestApply_ReportsEachChangeOnce(t *testing.T) {
	s := story.Begin(t, "Each join and each departure is reported once, even if events are duplicated.")
	w := &watched{s: s}
	up, leaving, down := event("n1", 1, cluster.Up, "a"), event("n1", 1, cluster.Leaving, "a"), event("n1", 1, cluster.Down, "a")
	w.apply(event("n1", 1, cluster.Joining, "a"), up, up, up, leaving, up, leaving, down, down, leaving)
	w.apply(event("n2", 1, cluster.Joining, "b"), event("n2", 1, cluster.Down, "b"))
	w.apply(event("n3", 1, cluster.Up, "c"), event("n3", 2, cluster.Up, "c"), event("n3", 1, cluster.Down, "c"))
	want := "n1.1 joined at a; n1.1 left a; n3.1 joined at c; n3.1 left c; n3.2 joined at c"
	if got := strings.Join(w.changes, "; "); got != want {
		s.Fatal(story.Failure{
			Misconception: "joins-each-time",
			Happened:      "n1 joined and left, n2 never came up, and n3 started twice. Apply reported the wrong changes.",
			Got:           got, Want: want,
			Lesson: "A watcher opens a connection on each join and closes it on each departure. Derive the changes by " +
				"comparing the old state with the new.",
			Otherwise: "Apply must report one join when an incarnation is first seen as up or leaving, and one departure when such " +
				"an incarnation ends.",
			Read: "reporting-changes",
		}.If(strings.Count(got, "n1.1 joined") > 1))
	}
}

func TestApply_LeavingImpliesJoined(t *testing.T) {
	s := story.Begin(t, "A node that is first seen as leaving is still reported as having joined.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Leaving, "a"), event("n1", 1, cluster.Up, "a"), event("n1", 1, cluster.Down, "a"))
	want := "n1.1 joined at a; n1.1 left a"
	if got := strings.Join(w.changes, "; "); got != want {
		s.Fatal(story.Failure{
			Misconception: "only-up-joins",
			Happened:      "The first event for n1 reported it as leaving. A late up event followed, and then a down event.",
			Got:           got, Want: want,
			Lesson: "Events can be lost or reordered. Derive changes from the member's current state, not from the kind of event that just arrived.",
			Otherwise: "Apply must report one join when an incarnation is first seen as up or leaving, and one departure when such " +
				"an incarnation ends.",
			Read: "reporting-changes",
		}.If(!strings.Contains(got, "joined")))
	}
}

func TestApply_RestartEndsOldIncarnation(t *testing.T) {
	s := story.Begin(t, "A restart reports the previous incarnation as having left, even before the new one is up.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n1", 2, cluster.Joining, "b"))
	got, want := strings.Join(w.changes, "; "), "n1.1 joined at a; n1.1 left a"
	f := story.Failure{
		Misconception: "who-is-joining-has-not-left",
		Happened:      "n1 was up at a. Then its next incarnation was joining at b.",
		Got:           got, Want: want,
		Lesson: "The old incarnation has ended even though the new one isn't up yet. Until watchers are notified, they " +
			"keep sending to a dead process.",
		Otherwise: "Apply must report one join when an incarnation is first seen as up or leaving, and one departure when such an " +
			"incarnation ends.",
		Read: "reporting-changes",
	}.If(got == "n1.1 joined at a")
	if got == "n1.1 joined at a; n1.1 left b" {
		f.Misconception, f.Lesson = "the-latest-address-will-do", "The incarnation that left was at a. If you report b, watchers will close their connection to the new incarnation."
	}
	if got != want {
		s.Fatal(f)
	}
}

func TestMembers_ReturnsCopy(t *testing.T) {
	s := story.Begin(t, "Members returns a copy that the caller may modify.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n2", 1, cluster.Up, "b"), event("n3", 1, cluster.Up, "c"))
	want := "[n1 up at a, n2 up at b, n3 up at c]"
	w.expect(want, story.Failure{Happened: "Three nodes are up.", Lesson: "Members must list the current members, sorted by ID.", Read: "what-to-write"})
	returned := w.view.Members()
	slices.Reverse(returned)
	returned[0].Address = "stolen"
	_ = append(returned[:1], cluster.Member{ID: "nobody"})
	s.Note("", "caller reverses and overwrites the returned slice")
	f := story.Failure{
		Misconception: "lends-its-own-list",
		Happened:      "A caller modified the view through the slice that Members returned.",
		Lesson:        "Returning your own slice shares it with the caller. Return a copy, or never use that slice again.", Read: "what-to-write",
	}
	w.expect(want, f)
	w.apply(event("n2", 1, cluster.Down, "b"))
	w.expect("[n1 up at a, n3 up at c]", f)
}

func TestApply_RejectsInvalidEvent(t *testing.T) {
	s := story.Begin(t, "An event with no ID or an invalid status returns an error and changes nothing.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"))
	for _, e := range []members.Event{event("", 1, cluster.Up, "a"), event("n1", 2, cluster.Down+1, "a")} {
		if _, err := w.view.Apply(e); err == nil {
			s.Fatal(story.Failure{
				Misconception: "every-event-is-sound",
				Happened:      fmt.Sprintf("Apply accepted an event for node %q with status %d.", e.ID, e.Status), Got: "no error", Want: "an error",
				Lesson: "Events come from other processes, which may run other versions. Validate them, so that one faulty node can't corrupt every view.",
				Read:   "what-to-write",
			})
		}
		w.expect("[n1 up at a]", story.Failure{
			Misconception: "every-event-is-sound", Happened: "A rejected event changed the view.", Lesson: "Validate the event before you store it.", Read: "what-to-write",
		})
	}
}

// randomEvents returns events for a few nodes that start and stop at random.
func randomEvents(r *rand.Rand) []members.Event {
	var events []members.Event
	for n := range 4 {
		for incarnation := range 1 + r.Uint64N(3) {
			last := cluster.Status(r.IntN(4))
			for status := cluster.Joining; status <= last; status++ {
				events = append(events, event(fmt.Sprint("n", n+1), incarnation+1, status, fmt.Sprint("a", r.IntN(3))))
			}
		}
	}
	// All events for one incarnation must have the same address.
	address := map[string]string{}
	for i, e := range events {
		key := fmt.Sprint(e.ID, e.Incarnation)
		if address[key] == "" {
			address[key] = e.Address
		}
		events[i].Address = address[key]
	}
	return events
}

func TestApply_ViewsConverge(t *testing.T) {
	story.Seeds(t, 50, "Members that receive the same events converge, despite reordering and duplicates.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		events := randomEvents(r)
		var first string
		for n := range 3 {
			w := &watched{s: s, name: fmt.Sprint("m", n+1)}
			event := append(shuffled(r, events), shuffled(r, events)[:len(events)/2]...)
			w.apply(event...)
			if n == 0 {
				first = w.sees()
			}
			w.expect(first, story.Failure{
				Misconception: "trusts-arrival-order",
				Happened:      fmt.Sprintf("m1 and m%d received the same %d events but have different views.", n+1, len(events)),
				Lesson:        "Merging events must work like taking a maximum: neither order nor duplicates may affect the result.",
				Otherwise: "The view must not depend on the order of events. For each node, the highest incarnation wins, and within " +
					"it the latest status.",
				Read: "ordering-events",
			}.If(arrivalOrderWins()))
		}
	})
}

func TestApply_IgnoresEventThatIsNotNewer(t *testing.T) {
	s := story.Begin(t, "An event with the same incarnation and status changes nothing.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Up, "a"), event("n1", 1, cluster.Up, "b"))
	w.expect("[n1 up at a]", story.Failure{
		Misconception: "equal-is-newer",
		Happened:      "n1 was reported as up twice, with different addresses.",
		Lesson:        "Store an event only if it is strictly newer than the one you have.",
		Otherwise:     "An event that is not newer than the stored one must leave the view unchanged.",
		Read:          "ordering-events",
	}.If(w.sees() == "[n1 up at b]"))
}

func TestApply_OnlyJoinedIncarnationsLeave(t *testing.T) {
	s := story.Begin(t, "An incarnation is reported as having left if and only if it had joined.")
	w := &watched{s: s}
	w.apply(event("n1", 1, cluster.Down, "a"), event("n2", 1, cluster.Joining, "b"), event("n2", 2, cluster.Up, "b"),
		event("n2", 3, cluster.Down, "c"), event("n2", 4, cluster.Up, "d"))
	if got, want := strings.Join(w.changes, "; "), "n2.2 joined at b; n2.2 left b; n2.4 joined at d"; got != want {
		s.Fatal(story.Failure{
			Misconception: "every-restart-leaves",
			Happened:      "Only incarnations 2 and 4 of n2 were ever seen as up.",
			Got:           got, Want: want,
			Lesson: "Watchers know only the incarnations that have joined.",
			Otherwise: "Apply must report one join when an incarnation is first seen as up or leaving, and one departure when such " +
				"an incarnation ends.",
			Read: "reporting-changes",
		}.If(strings.Contains(got, "n2.1 left")))
	}
}

// Limitation: two members may have different views at the same moment.
func TestLimitation_ViewsDifferTemporarily(t *testing.T) {
	story.Seeds(t, 10, "While an event is in flight, two members may have different views.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		m1, m2 := &watched{s: s, name: "m1"}, &watched{s: s, name: "m2"}
		m1.apply(event("n1", 1, cluster.Up, "a"))
		m2.apply(event("n1", 1, cluster.Up, "a"))
		if r.IntN(2) == 0 {
			m1, m2 = m2, m1
		}
		m1.apply(event("n1", 1, cluster.Down, "a"))

		s.Note("", "one member sees %s; the other sees %s", m1.sees(), m2.sees())
	})
}

// permutations returns every ordering of the numbers 0 to n-1.
func permutations(n int) [][]int {
	if n == 0 {
		return [][]int{{}}
	}
	var all [][]int
	for _, shorter := range permutations(n - 1) {
		for at := range n {
			order := append(append(append([]int{}, shorter[:at]...), n-1), shorter[at:]...)
			all = append(all, order)
		}
	}
	return all
}

func sequence(events []members.Event, order []int) string {
	var all []string
	for _, k := range order {
		all = append(all, text(events[k]))
	}
	return strings.Join(all, ", ")
}

func shuffled(r *rand.Rand, events []members.Event) []members.Event {
	all := append([]members.Event{}, events...)
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
