package model_test

import (
	"context"
	"encoding/json"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A lab runs many histories side by side on one member, each on its own identity. The callers are
// on a client. A crash or a lost reply affects the whole member, so either all the histories have
// that fault or none does.
type lab struct {
	*testkit.Cluster
	t      *testing.T
	member *testkit.Node
	client *testkit.Node
	store  faultyStore
	types  *remote.Types

	start   time.Time                   // when the first messages are sent
	trials  map[cluster.Identity]*trial // not modified once the cluster runs
	ordered []*trial
	calls   sync.WaitGroup
	serials sync.Map // the card's replies
}

// The timeline, from lab.start. Message i is sent after i milliseconds.
const (
	queued     = 5 * time.Millisecond    // all messages have arrived, and the first handler continues
	slowEnds   = 300 * time.Millisecond  // slow steps end
	disruption = 1450 * time.Millisecond // the member crashes, or the connection breaks
	lateSteps  = 1700 * time.Millisecond // late continuations and answers are ready
	retries    = 2200 * time.Millisecond // posted messages and reminders that failed are due again

	// callTimeout outlasts a failed save or a failover, and a retry.
	callTimeout = 9 * time.Second
)

// until returns the time that is left until a point of the timeline.
func (l *lab) until(point time.Duration) time.Duration { return max(time.Until(l.start.Add(point)), 0) }

// untilLate returns the delay of a late step of message i. No two of them are simultaneous.
func (l *lab) untilLate(i int) time.Duration {
	return max(l.until(lateSteps), 7*time.Millisecond) + time.Duration(i)*23*time.Millisecond
}

func host(node int) string {
	name, _, _ := net.SplitHostPort(testkit.NodeAddress(node))
	return name
}

// runHistories runs the histories in one lab, and returns their trials.
func runHistories(t *testing.T, histories []*history, opts ...testkit.ClusterOption) []*trial {
	t.Helper()
	l := &lab{trials: make(map[cluster.Identity]*trial)}
	l.store = faultyStore{memory.New(), l}
	kinds, used := otherKinds(l.store), make(map[options]bool)
	for i, h := range histories {
		tr := &trial{history: h, lab: l, id: cluster.Identity{Kind: h.kindName(), Identity: strconv.Itoa(i)}}
		l.trials[tr.id], l.ordered = tr, append(l.ordered, tr)
		if tr.hasUnreadableEntry() {
			newer := driver.Value{Type: 1, JSON: []byte(`{"Newer":` + unreadableEntry + `}`)}
			if err := l.store.Store.Save(t.Context(), &driver.Change{ID: tr.id, Version: 1, State: newer}); err != nil {
				t.Fatal(err)
			}
		}
		if !used[h.options] {
			used[h.options] = true
			kinds = append(kinds, h.kind(l.store, actor.PropsFromProducer(func() actor.Actor { return &player{trials: l.trials} })))
		}
	}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		l.Cluster, l.t, l.member, l.client = c, t, c.Node(0), c.AddClient()
		l.types, l.start = l.member.Remote().Types(), time.Now().Add(2500*time.Millisecond).Truncate(time.Millisecond)
		l.prepare()
		l.play(histories[0].fault)
		l.repeat()
		l.each(l.collect)
		l.collectOutbox()
	}, append(opts, testkit.WithKinds(kinds...), testkit.WithSharedMessages(), withLedger())...)
	return l.ordered
}

// hasUnreadableEntry reports whether a script of h uses MapLedger.Newer.
func (h *history) hasUnreadableEntry() bool {
	return h.inMap && slices.ContainsFunc(h.messages, func(m *message) bool { return strings.Contains(m.text, string(badPost)) })
}

func (l *lab) each(f func(t *trial)) {
	for _, t := range l.ordered {
		f(t)
	}
}

func (l *lab) must(_ any, err error) {
	if err != nil {
		l.t.Error(err)
	}
}

// prepare activates the actors and sets their reminders.
func (l *lab) prepare() {
	l.each(func(t *trial) {
		l.must(cluster.Request[any](l.t.Context(), l.member.Cluster, t.id, prepare{}, cluster.Idempotent()))
		l.must(l.client.Locate(l.t.Context(), t.id))
	})
	testkit.Advance(l.until(0))
}

// play sends the messages, injects the fault, and waits until all is quiet.
func (l *lab) play(f fault) {
	if f == lostReply {
		l.Network.Cut(testkit.Route{From: host(0), To: host(1)})
	}
	for i := range maxMessages {
		l.send(i)
		testkit.Advance(time.Millisecond)
	}
	testkit.Advance(l.until(disruption))
	switch f {
	case lostReply:
		l.each(func(t *trial) { t.record(event{what: reconnects}, "") })
		l.Network.Reset(host(0), host(1))
		l.Network.HealAll()
	case crash:
		l.each(func(t *trial) { t.record(event{what: crashes}, "") })
		l.Kill(0)
		l.member = l.Add()
	}
	l.calls.Wait()
	for testkit.Advance(l.until(retries)); l.isBusy() && l.until(time.Minute) > 0; {
		testkit.Advance(time.Second)
	}
	if f != healthy {
		testkit.Advance(l.until(callTimeout)) // a save that no caller waits for may still be failing
	}
}

// send sends message i of each history.
func (l *lab) send(i int) {
	receivers := make(map[arrival][]cluster.Identity)
	l.each(func(t *trial) {
		if i >= len(t.messages) {
			return
		}
		switch a := t.messages[i].arrival; a {
		case request, ownKey:
			l.request(t, i, i, callTimeout)
		case twice:
			l.request(t, i, i, callTimeout)
			l.request(t, i, i, callTimeout)
		case oneWay:
			l.must(nil, cluster.Send(l.t.Context(), l.client.Cluster, t.id, i))
		case posted, posted2:
			receivers[a] = append(receivers[a], t.id)
		}
	})
	for a, to := range receivers {
		l.must(nil, cluster.Send(l.t.Context(), l.member.Cluster, cluster.Identity{Kind: "sender", Identity: string(a)}, posts{i, to}))
	}
}

// request starts a call with the key of message i, if it has its own.
func (l *lab) request(t *trial, i int, message any, timeout time.Duration) {
	var opts []cluster.CallOption
	if t.messages[i].arrival.hasOwnKey() {
		opts = append(opts, cluster.WithIdempotencyKey(strconv.Itoa(i)))
	}
	l.calls.Go(func() {
		ctx, cancel := context.WithTimeout(l.t.Context(), timeout)
		defer cancel()
		a := classify(cluster.Request[any](ctx, l.client.Cluster, t.id, message, opts...))
		t.update(func() { t.answers[i] = append(t.answers[i], a) })
	})
}

// isBusy reports whether a posted message or reminder of some history is waiting for an attempt.
func (l *lab) isBusy() bool {
	soon := time.Now().Add(time.Minute)
	if waiting, _ := l.store.Backlog(l.t.Context(), soon, cluster.Identity{}, 1); len(waiting) > 0 {
		return true
	}
	for _, t := range l.ordered {
		for i, m := range t.messages {
			if m.arrival == reminder && l.hasReminder(t, strconv.Itoa(i)) {
				return true
			}
		}
	}
	return false
}

func (l *lab) hasReminder(t *trial, name string) bool {
	r, _ := l.store.FindReminder(l.t.Context(), t.id, name)
	return !r.At.IsZero()
}

// repeat repeats the callers' own keys, first on the current activation and then on a new one.
func (l *lab) repeat() {
	again := func(what happening) {
		l.each(func(t *trial) {
			t.record(event{what: what}, "")
			for i, m := range t.messages {
				if m.arrival.hasOwnKey() {
					l.request(t, i, map[happening]any{repeats: i, reusesKeys: "another message"}[what], 500*time.Millisecond)
				}
			}
		})
		l.calls.Wait()
		testkit.Advance(100 * time.Millisecond) // continuations may run after the answer
	}
	inspectAll := func() {
		l.each(func(t *trial) {
			l.must(cluster.Request[any](l.t.Context(), l.member.Cluster, t.id, inspect{}, cluster.Idempotent()))
		})
		testkit.Advance(time.Millisecond)
	}
	again(repeats)
	inspectAll()
	again(repeats)
	again(reusesKeys)
	inspectAll()
}

// collect completes the outcome of t with what is in the store.
func (l *lab) collect(t *trial) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.journal {
		events, _ := l.store.Journal(l.t.Context(), t.id, 0, 100)
		for _, stored := range events {
			var e Edit
			l.must(nil, json.Unmarshal(stored.JSON, &e))
			t.got.events += e.Mark
		}
	}
	if t.hasUnreadableEntry() {
		if r, _ := l.store.Load(l.t.Context(), t.id, actor.Token{}); !strings.Contains(string(r.State.JSON), unreadableEntry) {
			l.t.Errorf("%v has lost its unreadable entry: %s", t.history, r.State.JSON)
		}
	}
	for _, name := range []string{"A", "B", "C", "a", "b", "c"} {
		if l.hasReminder(t, name) {
			t.got.reminders += name
		}
	}
	for i, m := range t.messages {
		t.got.results[i].told = joinAnswers(m.arrival, t.answers[i])
		t.got.results[i].left = m.arrival == reminder && l.hasReminder(t, strconv.Itoa(i))
	}
}

// collectOutbox adds the messages that are left in the outbox to the outcomes. It resets those that
// are parked, because the store doesn't list the messages that they hold back.
func (l *lab) collectOutbox() {
	ctx, someday := l.t.Context(), time.Now().Add(24*time.Hour)
	parked, _ := l.store.Parked(ctx, maxMessages*len(l.ordered))
	for _, m := range parked {
		l.must(l.store.RetryParked(ctx, m.ID))
	}
	receivers, _ := l.store.Backlog(ctx, someday, cluster.Identity{}, 2*len(l.ordered))
	for _, first := range receivers {
		inbox, _ := l.store.Inbox(ctx, driver.InboxQuery{To: first.To, Now: someday, Limit: 100})
		for _, m := range inbox.Messages {
			if t := l.trials[m.To]; t != nil {
				r := &t.got.results[l.indexOf(m)]
				if r.left = true; slices.ContainsFunc(parked, func(p driver.Message) bool { return p.ID == m.ID }) {
					r.parked, r.attempts = true, 0
				}
			} else {
				l.trials[m.From].got.posts += decode[string](l.t, l.types, m)
			}
		}
	}
}

// indexOf returns the index in its history of m, which is a posted message or stands for a reminder.
func (l *lab) indexOf(m driver.Message) int {
	if m.From != m.To {
		return decode[int](l.t, l.types, m)
	}
	var r statepb.Reminder
	l.must(nil, proto.Unmarshal(m.Payload.Data, &r))
	i, err := strconv.Atoi(r.GetName())
	l.must(nil, err)
	return i
}

// decode returns the content of m. It ignores the stored type name, to which the library may add.
func decode[T any](t testing.TB, types *remote.Types, m driver.Message) (content T) {
	t.Helper()
	name, _, _ := types.Encode(content)
	message, err := types.Decode(name, m.Payload.Data)
	if err != nil {
		t.Error(err)
	}
	content, _ = message.(T)
	return content
}
