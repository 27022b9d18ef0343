package state

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/keyset"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/prefetch"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// An activation loads its stored keys if there are fewer than prefetch.Limit. Otherwise it looks up
// each new key. After busyLookups round trips, it loads them if there are fewer than maxLoaded, and
// otherwise retries after that many round trips.
const (
	busyLookups = 16
	maxLoaded   = 100_000
)

// A replyTable finds the replies that an identity has stored. Only the actor may use it.
type replyTable struct {
	client *storeClient
	empty  bool        // nothing was stored when the activation started, and it has not looked for a key yet
	keys   *keyset.Set // nil until loaded

	lookups int              // round trips since the activation started
	ahead   map[string]Reply // what the last one found for the upcoming keys, unless they have been stored since
}

// find returns the unexpired reply that is stored under key, or the zero Reply. If it has to read the
// store, it also looks up the upcoming keys, so that a batch of requests needs one round trip.
func (t *replyTable) find(ctx context.Context, key string, upcoming func() []string) (Reply, error) {
	now := time.Now()
	if err := t.loadKeys(ctx, now); err != nil || !t.mayHave(key, now) {
		return Reply{}, err
	}
	if found, ok := t.ahead[key]; ok {
		delete(t.ahead, key)
		if !found.Expires.After(now) {
			return Reply{}, nil
		}
		return found, nil
	}
	t.lookups++
	if t.keys.Partial && t.lookups%maxLoaded == busyLookups {
		_ = t.load(ctx, now, maxLoaded) // the index stays partial after an error
	}
	return t.readAhead(ctx, key, now, slices.DeleteFunc(upcoming(), func(k string) bool { return !t.mayHave(k, now) }))
}

func (t *replyTable) mayHave(key string, now time.Time) bool {
	return t.keys.Partial || t.keys.Has(key, now)
}

// readAhead is like read, but concurrently reads the other keys into t.ahead. The store may batch the calls.
func (t *replyTable) readAhead(ctx context.Context, key string, now time.Time, others []string) (Reply, error) {
	defer t.client.node.System().Internal(bridge.Key{}).Yield(ctx)()
	replies, errs, detached := make([]Reply, len(others)), make([]error, len(others)), context.WithoutCancel(ctx)
	var reading sync.WaitGroup
	for i, other := range others {
		reading.Go(func() {
			errs[i] = storecall.Once(detached, storecall.AttemptTimeout, func(ctx context.Context) (err error) {
				replies[i], err = t.client.effects.FindReply(ctx, t.client.id, other)
				return err
			})
		})
	}
	found, err := t.read(ctx, key, now)
	reading.Wait()
	t.ahead = make(map[string]Reply, len(others))
	for i, other := range others {
		if errs[i] == nil { // otherwise its request reads it again
			t.ahead[other] = replies[i]
		}
	}
	return found, err
}

// read is like find, but does not consult the index.
func (t *replyTable) read(ctx context.Context, key string, now time.Time) (Reply, error) {
	found, err := t.client.findReply(ctx, key)
	if err != nil || !found.Expires.After(now) {
		return Reply{}, err
	}
	return found, nil
}

// findReply returns the reply that is stored under key, even if it has expired, or the zero Reply.
func (sc *storeClient) findReply(ctx context.Context, key string) (found Reply, err error) {
	err = sc.call(ctx, func(ctx context.Context) (err error) {
		found, err = sc.effects.FindReply(ctx, sc.id, key)
		return err
	})
	return found, err
}

// index updates the table for changes that are about to be saved.
func (t *replyTable) index(c *changes) {
	if t.keys == nil {
		return
	}
	for _, r := range c.replies {
		t.keys.Add(r.Key, r.Expires)
		delete(t.ahead, r.Key)
	}
	if c.erase {
		t.ahead = nil
	}
}

// loadKeys fills the index, unless it is already loaded.
func (t *replyTable) loadKeys(ctx context.Context, now time.Time) error {
	if t.keys != nil {
		return nil
	}
	return t.load(ctx, now, prefetch.Limit)
}

// load adds the stored keys to the index, or marks it as partial if there are limit or more.
func (t *replyTable) load(ctx context.Context, now time.Time, limit int) error {
	var stored []Reply
	if !t.empty {
		if err := t.client.call(ctx, func(ctx context.Context) (err error) {
			stored, err = t.client.effects.ReplyKeys(ctx, t.client.id, now, limit)
			return err
		}); err != nil {
			return err
		}
	}
	if t.keys == nil {
		t.client.warnIfNotServed()
		t.keys = keyset.New()
		t.empty = false
	}
	t.keys.Partial = len(stored) == limit
	if t.keys.Partial {
		return nil
	}
	for _, r := range stored {
		t.keys.Add(r.Key, r.Expires)
	}
	return nil
}
