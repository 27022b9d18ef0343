package instants_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A posted call takes effect once, and in its sender's order. So does a scheduled call, apart from the order, and a reminder fires
// at least once.
func TestPosts(t *testing.T) {
	play(t, durableSorts, func(s *scene) workload {
		return &posts{scene: s, reminded: make(map[string]bool)}
	})
}

// Each call of this workload is an order. The grain that accepts it records its number, and arranges for a later call that records the
// number's complement.
type posts struct {
	callLog
	reminded map[string]bool // by the reminder's name, which is the number of its order
	due      time.Time       // of every schedule and reminder: the instant of the event
}

const (
	post      = "post"
	postAwait = "post, and await there"
	schedule  = "schedule"
	remind    = "remind"
)

type poster struct {
	typed
	*posts
}

func (w *posts) kinds() []cluster.Kind {
	return []cluster.Kind{typedKind(w.scene, func() poster { return poster{posts: w} }, grain.Handlers[poster]{
		"Order":   grain.Unary(poster.order),
		"Deliver": grain.Unary(poster.deliver),
	})}
}

// receiver returns the identity to which the order with the number n is posted.
func (w *posts) receiver(n int64) cluster.Identity { return w.id(int(n % 2)) }

func (g poster) order(ctx grain.Context, n *number) (*number, error) {
	c := g.ran(n)
	record(ctx, n.GetValue())

	deliver := grain.Method{Name: "Deliver"}
	switch c.then {
	case schedule:
		return n, grain.Schedule(ctx, grain.NewClient(ctx.Cluster(), c.id.Kind, c.id.Identity), deliver, n, g.due, 0)
	case remind:
		state.Remind(ctx, state.Reminder{Name: fmt.Sprint(n.GetValue()), At: g.due})
		return n, nil
	}
	to := g.receiver(n.GetValue())
	return n, grain.Post(ctx, grain.NewClient(ctx.Cluster(), to.Kind, to.Identity), deliver, n)
}

func (g poster) deliver(ctx grain.Context, n *number) (*number, error) {
	finish := func(_ int, err error) (*number, error) {
		record(ctx, ^n.GetValue())
		return n, err
	}
	if g.call(n).then == postAwait {
		return grain.Await(ctx, sleep(beat), finish)
	}
	return finish(0, nil)
}

func (g poster) OnMessage(ctx grain.Context) {
	if r, ok := ctx.Message().(*state.Reminder); ok {
		g.locked(func() { g.reminded[r.Name] = true })
	}
	g.typed.OnMessage(ctx)
}

// setUp places the orders that are due at the instant of the event. That takes some notice, or they could be a second late.
func (w *posts) setUp(t *testing.T) {
	w.due = time.Now().Add(2500 * time.Millisecond)
	for i := range identities {
		w.place(t, w.survivor(), &call{id: w.id(i), then: schedule})
		w.place(t, w.survivor(), &call{id: w.id(i), then: remind})
	}
	testkit.Advance(time.Until(w.due) - leadIn*beat)
}

func (w *posts) burst(t *testing.T, from *cluster.Cluster, random *rand.Rand) {
	thens := []string{post, post, postAwait, schedule, remind}
	w.place(t, from, &call{id: w.anyID(random), then: thens[random.IntN(len(thens))]})
}

func (w *posts) place(t *testing.T, from *cluster.Cluster, c *call) {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	_, err := grain.Call[*number](ctx, grain.NewClient(from, c.id.Kind, c.id.Identity), grain.Method{Name: "Order"}, w.add(c))
	w.returned(c, from, err)
}

// missing returns the orders that are saved, but whose later calls have not arrived.
func (w *posts) missing(t *testing.T) (missing []*call) {
	t.Helper()
	saved := w.saved(t)
	w.mu.Lock()
	defer w.mu.Unlock()
	for n, c := range w.all {
		if saved[int64(n)] > 0 && saved[^int64(n)] == 0 && !w.reminded[fmt.Sprint(n)] {
			missing = append(missing, c)
		}
	}
	return missing
}

func (w *posts) check(t *testing.T) {
	// A call whose notification or attempt was lost waits for a sweep of the store, or for a backoff.
	for wait := time.Second; wait < time.Minute && len(w.missing(t)) > 0; wait *= 2 {
		testkit.Advance(wait)
	}
	assert.Empty(t, w.missing(t), "orders whose later calls never arrived")
	w.checkOutcomes(t)

	saved := w.saved(t)
	for n, times := range saved {
		if n < 0 && (times > 1 || saved[^n] == 0) {
			t.Errorf("the later call of %v took effect %d times, and its order %d times", w.call(wrapperspb.Int64(^n)), times, saved[^n])
		}
	}
	for i := range identities {
		w.checkOrder(t, w.id(i), w.id(0))
		w.checkOrder(t, w.id(i), w.id(1))
	}
}

// checkOrder checks that the posts from one identity to another took effect in the order in which they were made.
func (w *posts) checkOrder(t *testing.T, from, to cluster.Identity) {
	t.Helper()
	between := func(n int64) bool {
		c := w.call(wrapperspb.Int64(n))
		return c.id == from && w.receiver(n) == to && (c.then == post || c.then == postAwait)
	}

	var posted, delivered []int64
	for _, n := range w.ledger(t, from) {
		if n >= 0 && between(n) {
			posted = append(posted, n)
		}
	}
	for _, n := range w.ledger(t, to) {
		if n < 0 && between(^n) {
			delivered = append(delivered, ^n)
		}
	}
	assert.Equal(t, posted, delivered, "the posts from %v to %v", from, to)
}
