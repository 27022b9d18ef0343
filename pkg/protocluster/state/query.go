package state

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
)

// Paging selects one page of a query's results. Its fields may come from an untrusted caller.
type Paging struct {
	// Limit is the most results on the page. Zero means 100, and more than 1,000 means 1,000.
	Limit int
	// After is the Next of the previous page of the same query. The default is the first page.
	After string
	// Descending reverses the order. [List] does not support it.
	Descending bool
}

// ErrInvalidPaging means that a [Paging] has a negative limit, or a cursor that is not from the same query.
var ErrInvalidPaging = grains.ErrInvalidPaging

// A Page holds some of a query's results.
type Page[T any] struct {
	Items []Item[T]
	// Next is the cursor of the next page, or empty if this is the last. It is safe to use in a URL, never
	// expires, and reveals the key and identity of the last item.
	Next string
}

// An Item is a stored identity. Its State is a copy, so modifying it has no effect.
type Item[T any] struct {
	ID    cluster.Identity
	State *T
}

// Find returns the identities that have the given key, ordered by identity. It reads them from store and
// activates nothing. Each page reflects every change that was acknowledged before the call, and none that is
// uncommitted. If the page may be incomplete, Find returns [ErrIndexNotReady].
func (ix Index[T, K]) Find(ctx context.Context, store Store, key K, p Paging) (Page[T], error) {
	return ix.query(ctx, store, p, func() (from, to string, err error) {
		from = indexkey.Encode(key)
		return from, from + "\x00", nil
	})
}

// Range is like [Index.Find], but returns the identities whose key is at least from and less than to, ordered
// by key and then by identity. A nil bound is no bound. An identity appears once for each such key. Only the
// first 1,000 bytes of a key determine its order, so a longer bound is an error.
func (ix Index[T, K]) Range(ctx context.Context, store Store, from, to *K, p Paging) (Page[T], error) {
	bound := func(key *K, none string) string {
		if key == nil {
			return none
		}
		return indexkey.Encode(*key)
	}
	return ix.query(ctx, store, p, func() (low, high string, err error) {
		if low, high = bound(from, indexkey.Start), bound(to, indexkey.End); max(len(low), len(high)) > indexkey.MaxBytes {
			err = fmt.Errorf("a bound has more than %d bytes, beyond which keys are not ordered; shorten or hash long fields",
				indexkey.MaxBytes)
		}
		return low, high, err
	})
}

// Prefix is like [Index.Range], but returns the identities whose key has the same first n fields as key, which must be a
// struct or an array. The other fields of key are ignored.
func (ix Index[T, K]) Prefix(ctx context.Context, store Store, key K, n int, p Paging) (Page[T], error) {
	return ix.query(ctx, store, p, func() (from, to string, err error) { return indexkey.Prefix(key, n) })
}

// query calls bounds only once it knows that keys can be encoded.
func (ix Index[T, K]) query(ctx context.Context, store Store, p Paging, bounds func() (from, to string, err error)) (
	page Page[T], err error,
) {
	own, err := ix.index()
	switch indexes, supported := store.(IndexStore); {
	case err != nil:
	case !supported || isNil(store):
		err = errNoIndexStore
	default:
		var from, to string
		if from, to, err = bounds(); err == nil {
			page, err = readPage[T](ctx, ix.Kind, p, from, to, func(q IndexQuery) ([]found, error) { return own.find(ctx, indexes, q) })
		}
	}
	if err != nil {
		return Page[T]{}, fmt.Errorf("state: query the index %q of kind %q: %w", ix.Name, ix.Kind, err)
	}
	return page, nil
}

// List returns the stored identities of a kind in byte order, without activating them. It needs no index,
// but store must be a [Lister]. The format is the [Type] or [Journal] that the kind is stored with. An identity
// whose state is the zero value is left out, so even a page that is not the last may be short or empty.
func List[T any](ctx context.Context, store Store, kind string, format Format[T], p Paging) (page Page[T], err error) {
	l, err := layoutOf(format)
	switch _, supported := store.(Lister); {
	case err != nil:
	case !supported || isNil(store):
		err = errors.New("the store does not implement state.Lister")
	case p.Descending:
		err = fmt.Errorf("%w: a list cannot be descending; use an index", ErrInvalidPaging)
	default:
		page, err = readPage[T](ctx, kind, p, "", indexkey.Start, func(q IndexQuery) ([]found, error) {
			return l.list(ctx, store, kind, q)
		})
	}
	if err != nil {
		return Page[T]{}, fmt.Errorf("state: list kind %q: %w", kind, err)
	}
	return page, nil
}

// A found is a result of a query. Its value is nil if it no longer matches, or is the extra result that shows
// that there is another page.
type found struct {
	key, identity string
	value         any
}

// readPage returns a page of the results with keys in [from, to). The query that it passes to read asks for one
// extra result.
func readPage[T any](ctx context.Context, kind string, p Paging, from, to string, read func(IndexQuery) ([]found, error)) (Page[T], error) {
	q, err := p.query(from, to)
	if err != nil {
		return Page[T]{}, err
	}
	results, err := runQuery(ctx, func() ([]found, error) { return read(q) })
	if err != nil {
		return Page[T]{}, err
	}
	var page Page[T]
	if len(results) == q.Limit {
		results = results[:q.Limit-1]
		last := results[len(results)-1]
		page.Next = p.direction() + base64.RawURLEncoding.EncodeToString([]byte(last.identity+"\x00"+last.key))
	}
	for _, r := range results {
		if r.value != nil {
			page.Items = append(page.Items, Item[T]{cluster.Identity{Kind: kind, Identity: r.identity}, r.value.(*T)})
		}
	}
	return page, nil
}

// runQuery calls read, which reads the store for a query that a handler may be making.
func runQuery[T any](ctx context.Context, read func() ([]T, error)) ([]T, error) {
	if handler, ok := actor.FromContext(ctx); ok {
		defer handler.System().Internal(bridge.Key{}).Yield(ctx)()
	}
	results, err := read()
	if calls := grains.CallsOf(ctx); err != nil && calls != nil { // a handler that passes the error on must run again for a retry
		calls.Ended(actor.ErrNotDelivered, true)
	}
	return results, wire.StoreError(err)
}

var errForeignCursor = fmt.Errorf("%w: the cursor is not from this query; start again without one", ErrInvalidPaging)

// limit returns the most results on the page.
func (p Paging) limit() (int, error) {
	if p.Limit < 0 {
		return 0, fmt.Errorf("%w: the limit is %d; use 0 for the default", ErrInvalidPaging, p.Limit)
	}
	return min(cmp.Or(p.Limit, 100), 1000), nil
}

// query returns the query for the page and one extra result. A cursor cannot lead outside [from, to).
func (p Paging) query(from, to string) (IndexQuery, error) {
	limit, err := p.limit()
	q := IndexQuery{Descending: p.Descending, Key: from, End: to, Limit: limit + 1}
	if p.Descending {
		q.Key, q.End = to, from
	}
	if err != nil || p.After == "" {
		return q, err
	}
	cursor, err := base64.RawURLEncoding.DecodeString(p.After[1:])
	var ok bool
	q.Identity, q.Key, ok = strings.Cut(string(cursor), "\x00")
	if err != nil || !ok || p.After[:1] != p.direction() ||
		q.Key < from || q.Key >= to || checkIdentity(cluster.Identity{Identity: q.Identity}) != nil {
		return q, errForeignCursor
	}
	return q, nil
}

// direction returns the first character of a cursor.
func (p Paging) direction() string {
	if p.Descending {
		return "d"
	}
	return "a"
}

var errOtherKeys = errors.New("an entry does not match its state, because Keys, Lift or Apply has changed or a state was edited " +
	"without raising its version; give the index a new Name, so that it is built again")

func (ix *index) find(ctx context.Context, store IndexStore, q IndexQuery) ([]found, error) {
	q.IndexID = ix.IndexID
	entries, err := ix.entries(ctx, store, q)
	if err == nil {
		return ix.readEntries(ctx, store, q, entries)
	}
	if errors.Is(err, ErrIndexNotReady) {
		entries, err = ix.entriesAround(ctx, store, q)
	}
	if err != nil {
		return nil, err
	}
	results, err := ix.readEntries(ctx, store, q, entries)
	if errors.Is(err, errOtherKeys) { // the identity may have become stale meanwhile
		err = ErrIndexNotReady
	}
	return results, err
}

// entries calls store.Entries. For one key of a unique index, it first asks for a page that is small enough to be batched.
func (ix *index) entries(ctx context.Context, store IndexStore, q IndexQuery) ([]IndexEntry, error) {
	if oneKey := q.End == q.Key+"\x00"; ix.unique && oneKey && q.Limit > indexkey.LookupLimit {
		lookup := q
		lookup.Limit = indexkey.LookupLimit
		if entries, err := store.Entries(ctx, lookup); len(entries) < lookup.Limit {
			return entries, err
		}
	}
	return store.Entries(ctx, q)
}

// readEntries decodes the states of the entries that q has selected.
func (ix *index) readEntries(ctx context.Context, store Store, q IndexQuery, entries []IndexEntry) ([]found, error) {
	results := make([]found, len(entries))
	return results, readEach(min(len(entries), q.Limit-1), func(i int) error {
		e, r := entries[i], entries[i].Record
		id := cluster.Identity{Kind: ix.Kind, Identity: e.Identity}
		if _, _, stamped := readStamp(r); stamped { // spares other kinds the read
			if err := ix.checkNoEvents(ctx, store, id, r); err != nil {
				return err
			}
		}
		value, err := ix.read(ctx, store, id, &r)
		if err != nil {
			return err
		}
		results[i] = found{key: e.Key, identity: e.Identity}
		keys, err := ix.keysOf(value)
		if !slices.Contains(keys, e.Key) { // Lift or Apply may have added something that is not stored, such as a time zone
			keys, err = ix.storedKeysOf(value)
		}
		if slices.Contains(keys, e.Key) {
			results[i].value = value
		} else if r.Version == e.Record.Version {
			return cmp.Or(err, errOtherKeys)
		}
		return err
	})
}

func (l layout) list(ctx context.Context, store Store, kind string, q IndexQuery) ([]found, error) {
	identities, err := store.(Lister).Identities(ctx, kind, "", q.Identity, q.Limit)
	if err != nil {
		return nil, err
	}
	results := make([]found, len(identities))
	return results, readEach(min(len(identities), q.Limit-1), func(i int) error {
		id := cluster.Identity{Kind: kind, Identity: identities[i]}
		r, err := store.Load(ctx, id, actor.Token{})
		if err == nil {
			err = l.checkNoEvents(ctx, store, id, r)
		}
		if err != nil {
			return err
		}
		value, err := l.read(ctx, store, id, &r)
		results[i].identity = id.Identity
		if err == nil && !l.codec.IsZero(value) {
			results[i].value = value
		}
		return err
	})
}
