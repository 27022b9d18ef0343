package cluster

import (
	"maps"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestWithHops(t *testing.T) {
	deadline := time.Unix(7, 0)
	meta := &actor.Meta{Deadline: deadline, Header: map[string]string{"trace": "t"}}
	for _, e := range []actor.Envelope{{Message: "m"}, {Message: "m", Meta: meta}} {
		if got := hopsOf(e); got != 0 {
			t.Errorf("hops of a new message = %d, want 0", got)
		}
		two := withHops(withHops(e, 1), 2)
		if hopsOf(two) != 2 || two.Message != "m" {
			t.Errorf("got %d hops and message %v, want 2 and m", hopsOf(two), two.Message)
		}
		if back := withHops(two, 0); hopsOf(back) != 0 {
			t.Errorf("hops after reset = %d, want 0", hopsOf(back))
		}
		if e.Meta != nil && (!two.Meta.Deadline.Equal(deadline) || two.Meta.Header["trace"] != "t") {
			t.Errorf("withHops changed Meta to %+v, was %+v", two.Meta, e.Meta)
		}
	}
	if !maps.Equal(meta.Header, map[string]string{"trace": "t"}) {
		t.Errorf("withHops modified the original header: %v", meta.Header)
	}
}

func TestWithHops_UnchangedDoesNotAllocate(t *testing.T) {
	e := withHops(actor.Envelope{Message: "m"}, 3)
	if n := testing.AllocsPerRun(100, func() { _ = withHops(e, 3) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func TestNextHop(t *testing.T) {
	envelopes := func() []actor.Envelope {
		return []actor.Envelope{{Message: "a"}, withHops(actor.Envelope{Message: "b"}, maxHops), {Message: "c"}}
	}
	next, many := nextHop(envelopes(), false)
	if len(next) != 2 || hopsOf(next[0]) != 1 || next[1].Message != "c" || len(many) != 1 || many[0].Message != "b" {
		t.Errorf("nextHop = %v, %v; want a and c with one hop, and b over the limit", next, many)
	}
	if next, many := nextHop(envelopes(), true); len(next) != 3 || hopsOf(next[1]) != 0 || many != nil {
		t.Errorf("nextHop after progress = %v, %v; want all messages with zero hops", next, many)
	}
}
