package sealedview

import (
	"testing"
	"time"
)

func TestRemoval_WaitsForMajorityAndGrantExpiry(t *testing.T) {
	p := Defaults()
	v := viewFor(3, Stamp{2, "s2"}, "a", "b", "c", "d", "e")
	answer := func(left time.Duration) Excluded {
		return Excluded{View: v.Stamp, Target: "e", Excluded: true, Remaining: left}
	}
	wrongView, refused := answer(0), answer(0)
	wrongView.View = Stamp{3, "x"}
	refused.Excluded = false
	long := -time.Hour // the view was sealed long ago

	r := newRemoval(v, "e", 0)
	r.recordReply(&p, 0, "a", answer(100*time.Millisecond))
	r.recordReply(&p, 0, "b", answer(300*time.Millisecond))
	r.recordReply(&p, 0, "c", wrongView)
	r.recordReply(&p, 0, "d", refused)
	r.recordReply(&p, 0, "e", answer(0)) // the target itself
	r.recordReply(&p, 0, "x", answer(0)) // not a voter
	if r.hasMajority() || r.due(&p, long) != maxTime {
		t.Errorf("two of five: settled = %t, due = %v", r.hasMajority(), r.due(&p, long))
	}
	r.recordReply(&p, 0, "c", answer(700*time.Millisecond))
	if want := p.Outlast(700 * time.Millisecond); !r.hasMajority() || r.due(&p, long) != want {
		t.Errorf("three of five: settled = %t, due = %v, want %v", r.hasMajority(), r.due(&p, long), want)
	}
	r.recordReply(&p, 0, "c", answer(800*time.Millisecond)) // a stale reply
	r.recordReply(&p, 50*time.Millisecond, "d", answer(200*time.Millisecond))
	if want := p.Outlast(300 * time.Millisecond); r.due(&p, long) != want {
		t.Errorf("four of five: due = %v, want %v", r.due(&p, long), want)
	}
}

func TestRemoval_WaitsUntilTheViewWasSealedForALease(t *testing.T) {
	p := Defaults()
	v := viewFor(3, Stamp{2, "s2"}, "a", "b")
	r := newRemoval(v, "b", 0)
	r.recordReply(&p, 0, "a", Excluded{View: v.Stamp, Excluded: true})
	r.recordStoreVote(&p, 0, true)
	if got := r.due(&p, maxTime); got != maxTime {
		t.Errorf("unsealed view: due = %v, want maxTime", got)
	}
	if got, want := r.due(&p, second), second+p.Outlast(p.Lease); got != want {
		t.Errorf("due = %v, want %v", got, want)
	}
	r.recordStoreVote(&p, 0, false)
	if r.hasMajority() {
		t.Errorf("settled although the store no longer excludes the target")
	}
}
