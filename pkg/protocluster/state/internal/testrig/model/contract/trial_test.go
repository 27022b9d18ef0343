package contract_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A trial makes the calls of one history and records its trace. It is safe for concurrent use.
type trial struct {
	lab *lab
	id  cluster.Identity

	mu sync.Mutex
	trace
	now      moment
	filtered map[int]bool // the calls that have reached their filter
	// The names and keys that were ever saved, by which a snapshot looks them up.
	reminders, replyKeys map[string]bool
}

func newTrial(l *lab, name string, h history) *trial {
	return &trial{
		lab: l, id: cluster.Identity{Kind: h.kind.name(), Identity: name},
		history: h, arranged: make(map[int]moment), parked: make(map[int]bool),
		filtered: make(map[int]bool), reminders: make(map[string]bool), replyKeys: make(map[string]bool),
	}
}

// record calls f with the next moment, while holding the lock.
func (t *trial) record(f func(now moment)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.now++
	f(t.now)
}

const peerKind = "peer"

func (t *trial) peer() cluster.Identity {
	return cluster.Identity{Kind: peerKind, Identity: t.id.Identity}
}
func (t *trial) indexKey(tag string) string { return t.id.Identity + "/" + tag }

// due returns the time at which call i is made.
func (t *trial) due(i int) time.Time {
	return t.lab.faultAt.Add(time.Duration(i+t.calls[i].offset-t.lead) * time.Millisecond)
}

// operationOf returns the operation that call i stands for at this time.
func (t *trial) operationOf(i int, principal string) operation {
	op := operation{call: i, principal: principal}
	switch a := t.calls[i].arrival; {
	case a.hasOwnKey():
		op.period = int(time.Since(t.due(i)) / retention)
	case a == recurring:
		op.period = int(time.Since(t.due(i)) / interval)
	}
	return op
}

// handledBy returns the operation of the handler of call i that has the given context.
func (t *trial) handledBy(ctx context.Context, i int) operation {
	op := t.operationOf(i, cluster.PrincipalOf(ctx))
	if t.calls[i].arrival == renewed {
		op.period = int(state.ScheduledFor(ctx).Sub(t.due(0)).Milliseconds())
	}
	return op
}

// beginAttempt records an attempt at call i, unless that is a request. The results record its end, and that its work was canceled.
func (t *trial) beginAttempt(ctx context.Context, i int) (end, cancel func()) {
	a := &attempt{
		operation: t.handledBy(ctx, i), kind: t.kind, at: time.Now(),
		id: state.MessageID(ctx), due: state.ScheduledFor(ctx), failingFor: state.FailingFor(ctx),
	}
	if !t.calls[i].arrival.isRequest() {
		t.record(func(now moment) { a.began, t.attempts = now, append(t.attempts, a) })
	}
	return func() { t.record(func(moment) { a.ended = time.Now() }) }, func() { t.record(func(moment) { a.canceled = true }) }
}

// mayKill reports whether a call may still crash its member.
func (t *trial) mayKill() (may bool) {
	t.record(func(moment) {
		i := t.killer()
		may = i >= 0 && !t.parked[i] && len(t.runsWhere(func(r *run) bool { return r.kills })) <= maxKills
	})
	return may
}

// prepare opens a stream, and arranges the calls that wait for their time in the store.
func (t *trial) prepare(ctx context.Context) {
	client := clientOf(t.lab.member.Cluster, t.id)
	// An identity's first save expects no version, so only its token can fence it. And only an empty record is pruned.
	unused := t.fault == straggler || t.fault.prunes()
	if t.fault.prunes() { // activates the grain, without storing a key
		if _, err := t.lab.member.Locate(ctx, t.id); err != nil {
			t.lab.t.Error(err)
		}
	}
	if !unused {
		t.lab.watchers.Go(func() {
			for message, err := range grain.Read[*text](ctx, client, watch, &text{}) {
				if err == nil {
					t.see("stream", message.GetValue())
				}
			}
		})
	}
	for i, c := range t.calls {
		if c.arrival == delayed || c.arrival.isScheduled() {
			t.arrange(i)
		}
	}
	if !unused {
		t.lab.call(t.lab.client, t.id, ping, "")
	}
	t.lab.call(t.lab.client, t.peer(), ping, "")
}

// arrange posts or schedules call i, in one transaction with the other calls that have its arrival.
func (t *trial) arrange(i int) {
	a, from := t.calls[i].arrival, t.id
	if a == posted || a == overtaken || a == delayed {
		from = t.peer()
	}
	if i == slices.IndexFunc(t.calls, func(c call) bool { return c.arrival == a }) {
		t.lab.call(t.lab.client, from, arrange, string(a))
	}
}

// play makes call i when it is due.
func (t *trial) play(i int) {
	<-time.After(time.Until(t.due(i)))
	switch t.calls[i].arrival {
	case posted, overtaken, self:
		t.arrange(i)
	case hasty:
		t.request(i, "ada", time.Second)
	case doubled:
		t.lab.callers.Go(func() { t.request(i, "ada", t.lab.timeout()) })
		fallthrough
	case plain, keyed:
		t.request(i, "ada", t.lab.timeout())
	case delayed, scheduled, recurring, renewed:
	}
}

const requestHeader = "request"

// request makes call i and records its answer.
func (t *trial) request(i int, principal string, timeout time.Duration) {
	q := &request{operation: t.operationOf(i, principal), calm: time.Now().After(t.lab.faultAt)}
	if t.fault.hasStays() || t.fault.prunes() { // such a fault lasts through the history's own calls
		q.calm = q.calm && time.Now().After(t.due(i))
	}
	t.record(func(now moment) { q.id, q.sent = fmt.Sprint(now), now })
	opts := []cluster.CallOption{cluster.WithHeader(requestHeader, q.id)}
	if t.calls[i].arrival.hasOwnKey() {
		opts = append(opts, cluster.WithIdempotencyKey(callName(i)))
	}
	ctx, cancel := context.WithTimeout(cluster.ContextWithPrincipal(t.lab.t.Context(), principal), timeout)
	defer cancel()
	reply, err := grain.Call[*text](ctx, clientOf(t.lab.client.Cluster, t.id), do, wrapperspb.String(callName(i)), opts...)
	t.record(func(now moment) {
		q.answer, q.answered = classify(reply.GetValue(), err), now
		t.requests = append(t.requests, q)
	})
}

// query looks the identity up in its index.
func (t *trial) query(ctx context.Context) error {
	page, err := t.kind.index().Range(ctx, t.lab.store, new(t.indexKey("")), new(t.indexKey("~")), state.Paging{Limit: 1})
	for _, item := range page.Items {
		t.see("query", item.State.Tags...)
	}
	return err
}

func (t *trial) see(by string, tags ...string) {
	t.record(func(now moment) { t.sights = append(t.sights, sight{now, by, tags}) })
}

// sleep waits for d, unless ctx is done first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
