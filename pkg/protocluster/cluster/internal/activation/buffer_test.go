package activation

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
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

func backlogOf(es ...actor.Envelope) (b messageQueue) {
	for _, e := range es {
		b.Push(e, 1)
	}
	return b
}

func TestNextHop(t *testing.T) {
	for name, row := range map[string]struct {
		hops, want        []int
		stashed           int
		progress, circles bool
	}{
		"empty":                     {},
		"no progress":               {hops: []int{0, 3}, want: []int{1, 3}},
		"no progress too often":     {hops: []int{maxHops, 0}, want: []int{maxHops + 1, 0}, circles: true},
		"progress":                  {hops: []int{maxHops, 3}, progress: true, want: []int{0, 3}},
		"only a stash":              {hops: []int{maxHops, 1}, stashed: 2, progress: true, want: []int{maxHops + 1, 2}, circles: true},
		"a message behind a stash":  {hops: []int{maxHops, 1}, stashed: 1, progress: true, want: []int{maxHops + 1, 0}},
		"a stash that has been cut": {hops: []int{0}, stashed: 3, progress: true, want: []int{1}},
	} {
		var b messageQueue
		for _, n := range row.hops {
			b.Push(withHops(actor.Envelope{Message: "m"}, n), 1)
		}
		circles := nextHop(&b, row.stashed, row.progress)

		var got []int
		for _, e := range b.Take() {
			got = append(got, hopsOf(e))
		}
		if !slices.Equal(got, row.want) || circles != row.circles {
			t.Errorf("%s: got hops %v and circles %v, want %v and %v", name, got, circles, row.want, row.circles)
		}
	}
}

func TestQueues_DrainInOrder(t *testing.T) {
	a, b, c := Identity{"user", "a"}, Identity{"user", "b"}, Identity{"user", "c"}
	messages := func(b messageQueue) (all []int) {
		for _, e := range b.Take() {
			all = append(all, e.Message.(int))
		}
		return all
	}
	synctest.Test(t, func(t *testing.T) {
		tasks, room := background.NewTasks(t.Context()), new(grains.MemoryQuota)
		var q *queues
		var got []int
		begin := make(chan struct{})
		step := func(_, _ context.Context, id Identity, _ delay) {
			<-begin
			if id == a {
				got = append(got, messages(q.take(id))...)
			}
		}
		q = newQueues(tasks, step, func(string) *grains.MemoryQuota { return room })
		add := func(id Identity, m int) bool {
			return q.add(id, actor.Envelope{Message: m}, 1, func(ahead *messageQueue) (bool, error) {
				if ahead.Bytes() >= 2 {
					return false, actor.ErrMailboxFull
				}
				return true, nil
			}) == nil
		}

		if !add(a, 3) || !add(a, 4) || add(a, 5) {
			t.Error("add: want exactly two messages to fit")
		}
		if !q.putBack(a, backlogOf(actor.Envelope{Message: 1}, actor.Envelope{Message: 2}), nil) {
			t.Error("putBack failed on a full queue")
		}
		if !add(b, 9) {
			t.Error("add failed for another identity")
		}
		if got, want := room.Used(), int64(5+2*grains.WaitCost); got != want {
			t.Errorf("the queues count %d bytes, want %d", got, want)
		}
		if waits := messages(q.take(b)); !slices.Equal(waits, []int{9}) || messages(q.take(b)) != nil {
			t.Errorf("take = %v, want 9 once", waits)
		}

		close(begin)
		synctest.Wait()
		if want := []int{1, 2, 3, 4}; !slices.Equal(got, want) || room.Used() != 0 {
			t.Errorf("drained %v and left %d bytes counted, want %v and 0", got, room.Used(), want)
		}
		if err := tasks.Stop(t.Context()); err != nil {
			t.Error(err)
		}
		if add(c, 1) || q.putBack(c, backlogOf(actor.Envelope{Message: 1}), nil) {
			t.Error("a message was queued after the tasks had stopped")
		}
	})
}

// A request can arrive after an actor has stopped itself, but before that is recorded as a failed start.
func TestParking_RequestDoesNotWaitOutABackoff(t *testing.T) {
	id := Identity{"user", "a"}
	for _, recorded := range []string{"while it is being parked", "after it is parked"} {
		synctest.Test(t, func(t *testing.T) {
			system, tasks := actor.NewSystem(), background.NewTasks(t.Context())
			table := NewTable(Config{System: system, Tasks: tasks, Forwarding: tasks, Forget: func(Identity, *actor.PID) {},
				Route: func(Identity) (roster.Member, bool) { return roster.Member{}, false },
				Locate: func(ctx context.Context, _ Identity, _ func(*actor.PID)) error {
					<-ctx.Done()
					return ctx.Err()
				}}, nil)
			table.Buffer.shed = func(Identity, actor.Envelope) bool {
				if recorded == "while it is being parked" {
					table.stoppedEarly(id, nil)
				}
				return false
			}
			reply := system.NewFuture(time.Second)
			table.Buffer.Add(id.Grain(), actor.Envelope{Message: "m", Sender: reply.PID()})
			if recorded == "after it is parked" {
				table.stoppedEarly(id, nil)
			}
			if _, err := reply.Wait(t.Context()); !errors.Is(err, errStoppedEarly) {
				t.Errorf("failure recorded %s: the request got %v, want %v", recorded, err, errStoppedEarly)
			}
			if err := errors.Join(tasks.Stop(t.Context()), system.Shutdown(t.Context())); err != nil {
				t.Error(err)
			}
		})
	}
}
