package ownership

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// nodes is a simulated cluster of trackers, keyed by member ID.
type nodes map[string]*absenceTracker

func members(ids ...string) nodes {
	all := nodes{}
	for _, id := range ids {
		all[id] = newAbsenceTracker(3 * time.Second)
	}
	all.see(ids...)
	return all
}

// see gives each of the members a report that contains only those members.
func (ns nodes) see(ids ...string) {
	report := map[string]bool{}
	for _, id := range ids {
		report[id] = true
	}
	for range 2 {
		for _, id := range ids {
			ns[id].Observe(report)
		}
		<-time.After(grace)
	}
}

// gossip makes the members hear from each other for the duration d.
func (ns nodes) gossip(d time.Duration, ids ...string) {
	for range d / time.Second {
		<-time.After(time.Second)
		for _, id := range ids {
			ns[id].Hear()
		}
	}
}

// meet reunites all members and reconciles them as package cluster does. It returns the
// members that had to reset.
func (ns nodes) meet(t *testing.T) (reset []string) {
	t.Helper()
	report := map[string]bool{}
	for id := range ns {
		report[id] = true
	}
	for observer, tracker := range ns {
		back, _ := tracker.Observe(report)
		for _, asked := range back {
			v := ns[asked].Judge(tracker.NoticeFor(asked))
			if v.Now {
				reset = append(reset, asked)
			}
			if !v.Reset && tracker.Concede(asked) {
				reset = append(reset, observer)
			}
			tracker.Resolve(asked, v.Lost)
		}
	}
	for id, tracker := range ns {
		if back, _ := tracker.Observe(report); len(back) > 0 {
			t.Errorf("%s has not settled with %v", id, back)
		}
	}
	slices.Sort(reset)
	return reset
}

func TestTracker(t *testing.T) {
	rows := []struct {
		name    string
		all     []string
		happens func(all nodes)
		want    []string // members that must reset
	}{
		{"nothing", []string{"a", "b", "c"}, func(nodes) {}, nil},
		{"one paused", []string{"a", "b", "c"}, func(all nodes) {
			all.see("b", "c")
			all.gossip(5*time.Second, "b", "c")
		}, []string{"a"}},
		{"one of two paused", []string{"a", "b"}, func(all nodes) {
			all.see("b")
			<-time.After(5 * time.Second)
		}, []string{"a"}},
		{"majority paused", []string{"a", "b", "c"}, func(all nodes) {
			all.see("c")
			<-time.After(5 * time.Second)
		}, []string{"a", "b"}},
		{"one partitioned", []string{"a", "b", "c"}, func(all nodes) {
			all.see("a")
			all.see("b", "c")
			all.gossip(5*time.Second, "b", "c")
		}, []string{"a"}},
		{"one partitioned, unnoticed by the others", []string{"a", "b", "c", "d"}, func(all nodes) {
			all.see("a")
			all.gossip(2*time.Second, "b", "c", "d")
		}, []string{"a"}},
		{"two halves", []string{"a", "b", "c", "d"}, func(all nodes) {
			all.see("b", "c")
			all.see("a", "d")
			all.gossip(time.Minute, "a", "b", "c", "d")
		}, []string{"b", "c"}},
		{"two halves, one with a client", []string{"a", "b"}, func(all nodes) {
			all.see("a")
			all.see("b")
			all.gossip(5*time.Second, "b")
		}, []string{"a"}},
		{"two of five, one after the other", []string{"a", "b", "c", "d", "e"}, func(all nodes) {
			all.see("a", "b")
			all.see("b", "c", "d", "e")
			all.see("c", "d", "e")
			all.gossip(time.Minute, "a", "b", "c", "d", "e")
		}, []string{"a", "b"}},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			for range 20 { // cover different map iteration orders
				synctest.Test(t, func(t *testing.T) {
					all := members(row.all...)
					<-time.After(time.Second)
					row.happens(all)
					if got := all.meet(t); !slices.Equal(got, row.want) {
						t.Errorf("%v reset, want %v", got, row.want)
					}
					<-time.After(time.Second)
					if got := all.meet(t); got != nil {
						t.Errorf("%v reset a second time", got)
					}
				})
			}
		})
	}
}

// look gives b the same report until the grace period has passed.
func look(b *absenceTracker, ids ...string) (back []string) {
	report := map[string]bool{}
	for _, id := range ids {
		report[id] = true
	}
	b.Observe(report)
	<-time.After(grace)
	back, _ = b.Observe(report)
	return back
}

// A client has no state to reset, but reports which members were absent and which were
// up.
func TestTracker_OfAClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all, client := members("a", "b"), newAbsenceTracker(time.Second)
		look(client, "a", "b")
		look(client) // the client itself is partitioned
		back := look(client, "a", "b")
		if len(back) != 2 {
			t.Errorf("%v are back, want both", back)
		}
		for _, id := range back {
			if v := all[id].Judge(client.NoticeFor(id)); v.Reset {
				t.Errorf("%s reset because a client was partitioned", id)
			}
			client.Resolve(id, false)
		}
		look(client, "a", "b")
		look(client, "b")
		<-time.After(time.Second)
		look(client, "a", "b")
		if v := all["a"].Judge(client.NoticeFor("a")); !v.Now {
			t.Error("a did not reset although the client saw b take over")
		}
	})
}

// A member that reappears within the grace period was never absent.
func TestTracker_GracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAbsenceTracker(time.Second)
		look(b, "a", "b")
		if back, missing := b.Observe(map[string]bool{"a": true}); back != nil || !slices.Equal(missing, []string{"b"}) {
			t.Errorf("Observe = %v, %v, want b to be missing", back, missing)
		}
		<-time.After(grace / 2)
		if back, missing := b.Observe(map[string]bool{"a": true, "b": true}); back != nil || missing != nil {
			t.Errorf("Observe = %v, %v, want nil, nil", back, missing)
		}
	})
}

func TestTracker_IsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAbsenceTracker(time.Second)
		for i := range 3000 {
			look(b, fmt.Sprint(i))
		}
		if got := look(b, "0"); got != nil {
			t.Errorf("%v is still tracked after 3000 other absences", got)
		}
	})
}
