package cluster

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
)

func TestQueues_DrainInOrder(t *testing.T) {
	a, b, c := Identity{"user", "a"}, Identity{"user", "b"}, Identity{"user", "c"}
	envelopes := func(messages ...int) (es []actor.Envelope) {
		for _, m := range messages {
			es = append(es, actor.Envelope{Message: m})
		}
		return es
	}
	messages := func(es []actor.Envelope) (all []int) {
		for _, e := range es {
			all = append(all, e.Message.(int))
		}
		return all
	}
	synctest.Test(t, func(t *testing.T) {
		tasks := background.NewTasks(t.Context())
		var q *queues
		var got []int
		begin := make(chan struct{})
		q = newQueues(tasks, 2, func(_ context.Context, id Identity) {
			<-begin
			got = append(got, messages(q.take(id))...)
		})
		if !q.add(a, envelopes(3)[0]) || !q.add(a, envelopes(4)[0]) || q.add(a, envelopes(5)[0]) {
			t.Error("add: want exactly two messages to fit")
		}
		if !q.putBack(a, envelopes(1, 2)) {
			t.Error("putBack failed on a full queue")
		}
		if !q.add(b, envelopes(9)[0]) {
			t.Error("add failed for another identity")
		}
		if waits := messages(q.take(b)); !slices.Equal(waits, []int{9}) || q.take(b) != nil {
			t.Errorf("take = %v, want 9 once", waits)
		}
		close(begin)
		synctest.Wait()
		if want := []int{1, 2, 3, 4}; !slices.Equal(got, want) {
			t.Errorf("drained %v, want %v", got, want)
		}
		if err := tasks.Stop(t.Context()); err != nil {
			t.Error(err)
		}
		if q.add(c, envelopes(1)[0]) || q.putBack(c, envelopes(1)) {
			t.Error("a message was queued after the tasks had stopped")
		}
	})
}
