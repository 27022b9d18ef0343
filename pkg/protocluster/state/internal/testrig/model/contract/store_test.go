package contract_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// A store is a memory store that injects the lab's fault and planted bug, and takes a snapshot
// after each transaction of a grain under test.
type store struct {
	*memory.Store
	lab *lab
}

// latency is the time that a save takes to reach the store, and again that its response takes.
const latency = 10 * time.Millisecond

// A transaction is a call of Save or Erase.
type transaction struct {
	driver.Change
	erase bool
}

// A claim is a fencing token that a load has stored.
type claim struct {
	id    cluster.Identity
	token actor.Token
}

// Load implements [state.Store].
func (s store) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if s.lab.bug.claimsOnce && token != (actor.Token{}) {
		if _, again := s.lab.claims.LoadOrStore(claim{id, token}, true); again {
			return driver.Record{}, state.ErrStale
		}
	}
	return s.Store.Load(ctx, id, token)
}

// Save implements [state.Store].
func (s store) Save(ctx context.Context, c *driver.Change) error {
	return s.send(ctx, transaction{*c, false})
}

// Erase implements [driver.Store].
func (s store) Erase(ctx context.Context, c *driver.Change) error {
	return s.send(ctx, transaction{*c, true})
}

func (s store) send(ctx context.Context, tx transaction) error {
	if check := tx.InboxCheck; check != nil { // otherwise a wrapped store gets no piggybacked messages
		check.Store = s.Store
	}
	t := s.lab.trials[tx.ID.Identity]
	switch {
	case t == nil:
		return s.Store.Save(ctx, &tx.Change)
	case tx.ID != t.id:
		return s.saveOther(ctx, t, &tx.Change)
	case time.Now().Before(t.due(0)):
		return s.commit(ctx, t, tx)
	case s.lab.bug.skipsWait:
		time.AfterFunc(latency, func() { _ = s.commit(context.WithoutCancel(ctx), t, tx) })
		return nil
	case s.lab.bug.corrupt != nil:
		s.lab.bug.corrupt(&tx)
		tx.InboxCheck = nil
	}
	sent := time.Now()
	<-time.After(latency)
	died := (s.lab.suffers(crash) || s.lab.suffers(straggler)) && sent.Before(s.lab.faultAt)
	if died && s.lab.fault == straggler {
		s.lab.stragglers <- func() { _ = s.commit(s.lab.t.Context(), t, tx) }
	}
	if died || s.lab.suffers(down) {
		_ = sleep(ctx, time.Second) // a few slow retries cost less than many quick ones
		return fmt.Errorf("%w: the store is unreachable", actor.ErrNotDelivered)
	}
	err := s.commit(ctx, t, tx)
	<-time.After(latency)
	if s.lab.suffers(unconfirmed) {
		_ = sleep(ctx, time.Second)
		return errors.New("the store's response was lost")
	}
	return err
}

// saveOther saves a change of another grain than the one under test, such as its peer.
func (s store) saveOther(ctx context.Context, t *trial, c *driver.Change) error {
	err := s.Store.Save(ctx, c)
	if len(c.Posted) == 0 || t.calls[callNumber(decode(c.Posted[0].Payload.Data))].arrival != overtaken {
		return err
	}
	outbox.Notify(s.lab.client.Cluster, t.id)
	<-time.After(3 * latency)
	if s.lab.bug.checksLate {
		c.InboxCheck.Writer.Store(must(s.Load(ctx, t.id, actor.Token{})).Writer)
	}
	return err
}

func (s store) commit(ctx context.Context, t *trial, tx transaction) (err error) {
	apply := s.Store.Save
	if tx.erase {
		apply = s.Store.Erase
	}
	t.record(func(now moment) {
		if err = apply(ctx, &tx.Change); err != nil {
			return
		}
		for _, a := range tx.Appointments {
			t.reminders[a.Name] = true
		}
		for _, r := range tx.Replies {
			t.replyKeys[r.Key] = true
		}
		tags := s.read(context.WithoutCancel(ctx), t)
		t.snapshots = append(t.snapshots, snapshot{now, tags})
		for _, r := range t.runs {
			if !r.isSaved() && slices.ContainsFunc(r.wrote, func(p part) bool { return slices.Contains(tags[p], r.tag) }) {
				r.saved = now
			}
		}
	})
	return err
}

// read returns the tags that are stored for t.
func (s store) read(ctx context.Context, t *trial) map[part][]string {
	tags := make(map[part][]string)
	tags[inState], tags[inEvents] = s.readState(ctx, t.id)
	for p, id := range map[part]cluster.Identity{inInbox: t.id, inOutbox: t.peer()} {
		for _, m := range must(s.Store.Inbox(ctx, driver.InboxQuery{To: id, Now: time.Now().Add(2 * never), Limit: noLimit})).Messages {
			tags[p] = append(tags[p], decode(m.Payload.Data))
		}
	}
	for name := range t.reminders {
		if c, ok := grains.ParseScheduledCall(must(s.FindReminder(ctx, t.id, name)).Name); ok {
			tags[inSchedules] = append(tags[inSchedules], decode(c.Data))
		}
	}
	for key := range t.replyKeys {
		if tag := decode(must(s.FindReply(ctx, t.id, key)).Payload.Data); tag != "" {
			tags[inReplies] = append(tags[inReplies], tag)
		}
	}
	for _, r := range t.runs {
		for range must(t.kind.index().Find(ctx, s.Store, t.indexKey(r.tag), state.Paging{})).Items {
			tags[inIndex] = append(tags[inIndex], r.tag)
		}
	}
	return tags
}

// readState returns the tags in the state of id and in its events.
func (s store) readState(ctx context.Context, id cluster.Identity) (stateTags, eventTags []string) {
	record := must(s.Load(ctx, id, actor.Token{}))
	current, replayed := must(unmarshal[Ledger](record.State)), new(Ledger)
	for _, stored := range must(s.Journal(ctx, id, 0, noLimit)) {
		e := must(unmarshal[Edit](stored.Value))
		replayed.apply(e)
		if stored.Version > record.Taken {
			current.apply(e)
		}
	}
	return current.Tags, replayed.Tags
}

// Taken implements [driver.IndexStore].
func (s store) Taken(ctx context.Context, id cluster.Identity, index string, keys []string) (bool, error) {
	if s.lab.suffers(unready) {
		return false, state.ErrIndexNotReady
	}
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return strings.Contains(key, contestedKey) })
	return s.Store.Taken(ctx, id, index, keys)
}

// Entries implements [driver.IndexStore].
func (s store) Entries(ctx context.Context, q driver.IndexQuery) ([]driver.IndexEntry, error) {
	if s.lab.suffers(unready) {
		return nil, state.ErrIndexNotReady
	}
	return s.Store.Entries(ctx, q)
}

// Inbox implements [driver.EffectStore].
func (s store) Inbox(ctx context.Context, q driver.InboxQuery) (driver.InboxPage, error) {
	page, err := s.Store.Inbox(ctx, q)
	if s.lab.bug.inbox != nil {
		s.lab.bug.inbox(page.Messages)
	}
	return page, err
}

// Postpone implements [driver.EffectStore]. It records parked calls.
func (s store) Postpone(ctx context.Context, m driver.Message) error {
	if s.lab.bug.parksAtOnce {
		m.Wake = time.Time{}
	}
	if t := s.lab.trials[m.To.Identity]; m.Wake.IsZero() {
		t.record(func(moment) { t.parked[callNumber(decode(m.Payload.Data))] = true })
	}
	return s.Store.Postpone(ctx, m)
}

// Hold implements [driver.WorkStore]. It shortens the backoff after a crash, so that a killer is parked within minutes.
func (s store) Hold(ctx context.Context, holds []driver.Hold) error {
	holds = slices.Clone(holds)
	for i := range holds {
		h := &holds[i]
		if delay := time.Until(h.Wake); h.Queued.IsZero() && delay > time.Second {
			h.Wake = time.Now().Add(time.Second + delay/60).Truncate(time.Millisecond)
		}
		if s.lab.bug.hold != nil {
			s.lab.bug.hold(h)
		}
	}
	return s.Store.Hold(ctx, holds)
}

// Pauses implements [driver.WorkStore].
func (s store) Pauses(ctx context.Context) ([]driver.Pause, error) {
	if s.lab.bug.losesPauses && time.Now().After(s.lab.faultAt) {
		return nil, nil
	}
	return s.Store.Pauses(ctx)
}

// Queue implements [driver.WorkStore].
func (s store) Queue(ctx context.Context, q driver.QueueQuery) ([]driver.Hold, error) {
	if s.lab.bug.losesQueues && time.Since(s.lab.faultAt) < time.Hour {
		return nil, nil
	}
	return s.Store.Queue(ctx, q)
}

const noLimit = 1 << 20

// decode returns the value of an encoded text, or "" for other data.
func decode(data []byte) string {
	var message text
	if proto.Unmarshal(data, &message) != nil {
		return ""
	}
	return message.GetValue()
}

func unmarshal[T any](v driver.Value) (*T, error) {
	value := new(T)
	if v.JSON == nil {
		return value, nil
	}
	return value, json.Unmarshal(v.JSON, value)
}

// must is for reads of the memory store, which has no faults of its own.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
