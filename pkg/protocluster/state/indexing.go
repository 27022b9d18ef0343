package state

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// An indexing tracks the keys of one activation's state. Its methods do nothing if it is nil, as it is for a kind
// without indexes. A list of keys has one element for each index, or is nil if a Keys function has panicked.
type indexing struct {
	indexes []*index

	taken   []IndexKeys // as of the last step; only the actor uses it
	stored  []IndexKeys // as of the last save
	written bool        // this activation has saved them, so the store's entries are known to be right
}

// indexKeysOf returns the keys of a state in each of a kind's indexes. They are those of its stored form, which is all
// that a query sees. The argument data is the encoding of value, or nil if the caller has none.
func indexKeysOf(indexes []*index, value any, data []byte) (all []IndexKeys, err error) {
	if len(indexes) == 0 {
		return nil, nil
	}
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("encoding or decoding the state panicked: %v", v)
		}
	}()
	value = indexes[0].codec.Reloaded(value, data)
	for _, ix := range indexes {
		keys, err := ix.keysOf(value)
		if err != nil {
			return nil, err
		}
		all = append(all, IndexKeys{Name: ix.Name, Keys: keys})
	}
	return all, nil
}

// newIndexing returns the indexing of a state that has just been loaded.
func newIndexing(indexes []*index, value any) *indexing {
	if len(indexes) == 0 {
		return nil
	}
	keys, _ := indexKeysOf(indexes, value, nil) // the actor starts anyway, so that a handler can repair the state
	return &indexing{indexes: indexes, taken: keys, stored: keys}
}

// next returns the keys of a changed state, and claims those that are new in a unique index.
func (n *indexing) next(value any, data []byte) ([]IndexKeys, error) {
	keys, err := indexKeysOf(n.indexes, value, data)
	for i := range keys {
		if n.indexes[i].unique {
			keys[i].Claimed = slices.DeleteFunc(slices.Clone(keys[i].Keys), func(key string) (had bool) {
				if n.taken != nil {
					_, had = slices.BinarySearch(n.taken[i].Keys, key)
				}
				return had
			})
		}
	}
	return keys, err
}

// forSave returns the Indexes of a change that leads to the given keys, or that leaves the state alone if they are nil.
func (n *indexing) forSave(keys []IndexKeys) []IndexKeys {
	if n == nil {
		return nil
	}
	var all []IndexKeys
	for i := range max(len(keys), len(n.stored)) {
		if keys == nil {
			all = append(all, IndexKeys{Name: n.stored[i].Name, Keys: n.stored[i].Keys})
		} else {
			all = append(all, keys[i])
		}
		all[i].Unchanged = n.written && slices.Equal(all[i].Keys, n.stored[i].Keys)
	}
	return all
}

// saved records that the result of forSave has been stored.
func (n *indexing) saved(keys []IndexKeys) {
	if n != nil {
		n.stored, n.written = keys, keys != nil
	}
}

func claims(keys []IndexKeys) bool {
	return slices.ContainsFunc(keys, func(k IndexKeys) bool { return len(k.Claimed) > 0 })
}

// claimedIndexes names the indexes in which keys has a claim, for an error message.
func claimedIndexes(keys []IndexKeys) string {
	var names []string
	for _, k := range keys {
		if len(k.Claimed) > 0 {
			names = append(names, strconv.Quote(k.Name))
		}
	}
	return strings.Join(names, " or ")
}

// index computes the keys of a step that has changed the state and will be saved. It marks the state as
// broken if they cannot be stored.
//
// A duplicate is found here, before the step has been saved. The store's own constraint decides only between
// simultaneous claims; see saveClaims.
func (x *sealing) index() {
	s, w := x.step, x.state
	if w.index == nil || !x.checked || !s.saves || x.broken != nil {
		return
	}
	if unchanged := x.encoded.sum == w.sum && !w.draft.erase && len(w.draft.events) == 0; unchanged {
		return
	}
	if message := s.Message; !message.End(x.facts).Keep {
		return
	}
	x.indexKeys, x.broken = w.index.next(w.value, x.encoded.data)
	if !claims(x.indexKeys) {
		return
	}
	x.batch.commitWaiting() // a step with a claim is saved alone
	if x.replies.failed() != nil {
		return
	}
	for i, keys := range x.indexKeys {
		switch err := x.client.checkClaims(s.ctx, x.indexes[i], keys.Claimed); {
		case errors.Is(err, ErrDuplicate), errors.Is(err, ErrIndexNotReady):
			x.broken = fmt.Errorf("%w: %q", err, keys.Name)
			return
		case err != nil:
			x.unchecked = fmt.Errorf("state: save %s: %w: check the unique index %q: %w",
				x.client.id, actor.ErrNotDelivered, keys.Name, err)
			return
		}
	}
}

// saveClaims saves e now if it claims a key, and returns an error if it loses the key to a simultaneous claim. The
// step can then still be undone like any other invalid one. The commit reports any other result.
func (x *sealing) saveClaims(e *entry) error {
	if !claims(e.keys) || x.replies.failed() != nil {
		return nil //nolint:nilerr // the commit reports an earlier failure
	}
	result := x.unchecked
	if result == nil {
		answersAnother := func(o output) bool { return o.answers != nil && !x.step.isAnswer(o) }
		if slices.ContainsFunc(x.outputs, answersAnother) {
			return nil // that answer may have to be saved with it
		}
		result = x.batch.timedSave(x.step.ctx, &e.changes)
	}
	if errors.Is(result, ErrDuplicate) {
		x.broken = fmt.Errorf("%w: %s", ErrDuplicate, claimedIndexes(e.keys))
		return x.broken
	}
	e.attempted = true
	e.saveErr = result
	return nil
}

// checkClaims returns ErrDuplicate if another identity has one of the keys, and ErrIndexNotReady if that is unknown.
func (sc *storeClient) checkClaims(ctx context.Context, ix *index, keys []string) (outcome error) {
	if len(keys) == 0 {
		return nil
	}
	if err := sc.call(ctx, func(ctx context.Context) error {
		taken, err := sc.store.(IndexStore).Taken(ctx, sc.id, ix.Name, keys)
		if errors.Is(err, ErrIndexNotReady) {
			taken, err = newIndexer(ix, sc.store, sc.node.System().Logger()).takenWhileStale(ctx, sc.id, keys)
		}
		switch {
		case errors.Is(err, ErrIndexNotReady): // the store is not at fault
			outcome, err = err, nil
		case taken:
			outcome = ErrDuplicate
		}
		return err
	}); err != nil {
		return err
	}
	return outcome
}
