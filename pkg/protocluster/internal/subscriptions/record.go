package subscriptions

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// RecordKind is the kind under which subscriptions are stored.
const RecordKind = "protocluster.subscription"

const (
	pageSize    = 1000
	callTimeout = 4 * time.Second // shorter than the default request timeout, so that a subscriber learns the cause
	concurrency = 256             // of the calls for one change, which lets a store commit them together
	// maxName is the length of the longest escaped name that is part of a record's identity.
	maxName = 800
	// hashed begins the hash that replaces a longer one. Escaping never yields it.
	hashed = "#"
)

// A list is a set of names with a record for each, whose identities begin with the list. Such an identity is "topic/HASH/NAME" or
// "subscriber/HASH/NAME", where the hash is that of the list's owner. The record's state is the name too, as a JSON string.
// Both are escaped.
type list string

// allSubscribers has the subscribers of all topics, once for each subscription. It can only be read.
const allSubscribers list = "topic/"

// The values of driver.Value.Type in a record. They are part of the stored format.
const (
	absent  = 0
	present = 1
	erasing = 2 // like present, unless the subscriber's own record has the same Writer; see Erase
)

func subscribersOf(topic string) list { return TopicIDOf(topic).subscribers() }

func (m TopicID) subscribers() list { return allSubscribers + list(m+"/") }

func topicsOf(id cluster.Identity) list { return list("subscriber/" + hash(nameOf(id)) + "/") }

func nameOf(id cluster.Identity) string { return id.Kind + "/" + id.Identity }

func hash(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:16])
}

func add(ctx context.Context, store driver.Store, topic string, id cluster.Identity) error {
	if err := topicsOf(id).set(ctx, store, topic, true); err != nil {
		return err
	}
	return subscribersOf(topic).set(ctx, store, nameOf(id), true)
}

func remove(ctx context.Context, store driver.Store, topic string, id cluster.Identity) error {
	if err := subscribersOf(topic).set(ctx, store, nameOf(id), false); err != nil {
		return err
	}
	return topicsOf(id).set(ctx, store, topic, false)
}

// record returns the identity of the record for name.
func (l list) record(name string) cluster.Identity {
	escaped := url.QueryEscape(name)
	if len(escaped) > maxName {
		escaped = hashed + hash(name)
	}
	return cluster.Identity{Kind: RecordKind, Identity: string(l) + escaped}
}

func (l list) load(ctx context.Context, store driver.Store, name string) (r driver.Record, _ error) {
	err := call(ctx, func(ctx context.Context) (err error) {
		r, err = store.Load(ctx, l.record(name), actor.Token{})
		return err
	})
	return r, err
}

// set adds name to l, or removes it if on is false.
func (l list) set(ctx context.Context, store driver.Store, name string, on bool) error {
	to := absent
	if on {
		to = present
	}
	return l.write(ctx, store, name, to, rand.Uint64N(1<<63))
}

// write gives the record for name the type to, and the given Writer if that changes it.
func (l list) write(ctx context.Context, store driver.Store, name string, to int, writer uint64) error {
	id := l.record(name)
	value := driver.Value{Type: to}
	if to != absent {
		value.JSON = []byte(`"` + url.QueryEscape(name) + `"`)
	}

	return call(ctx, func(ctx context.Context) error {
		for {
			r, err := store.Load(ctx, id, actor.Token{})
			if err != nil || r.State.Type == to && (to != erasing || r.Writer == writer) {
				return err
			}
			c := &driver.Change{ID: id, Writer: writer, From: r.Version, Version: r.Version + 1, State: value}
			err = store.Save(ctx, c)
			if !errors.Is(err, driver.ErrStale) || ctx.Err() != nil {
				return err
			}
		}
	})
}

func (l list) names(ctx context.Context, store driver.Store) (all []string, _ error) {
	err := l.each(ctx, store, func(name string) { all = append(all, name) })
	return all, err
}

// each calls f with the names in l.
func (l list) each(ctx context.Context, store driver.Store, f func(name string)) error {
	for after := ""; ; {
		var page []string
		err := call(ctx, func(ctx context.Context) (err error) {
			page, err = store.Identities(ctx, RecordKind, string(l), after, pageSize)
			return err
		})
		if err != nil {
			return err
		}

		for _, identity := range page {
			name, err := nameIn(ctx, store, identity)
			if err != nil {
				return err
			}
			if name != "" {
				f(name)
			}
			after = identity
		}
		if len(page) < pageSize {
			return nil
		}
	}
}

// nameIn returns the name that the record with the given identity holds, or "" if it has none.
func nameIn(ctx context.Context, store driver.Store, identity string) (name string, err error) {
	_, escaped, _ := strings.CutLast(identity, "/")
	if strings.HasPrefix(escaped, hashed) {
		err = call(ctx, func(ctx context.Context) error {
			r, err := store.Load(ctx, cluster.Identity{Kind: RecordKind, Identity: identity}, actor.Token{})
			escaped = strings.Trim(string(r.State.JSON), `"`)
			return err
		})
	}
	name, _ = url.QueryUnescape(escaped) // a record that was edited by hand must not hide the others
	return name, err
}

// call calls a store, and converts a panic into an error.
func call(ctx context.Context, f func(ctx context.Context) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("the store panicked: %v", v)
		}
		if err != nil {
			err = fmt.Errorf("access the stored subscriptions: %w", wire.StoreError(err))
		}
	}()
	return f(ctx)
}

// forEach calls f for several items at a time, and returns once those calls have. It stops at the first error.
func forEach[T any](items []T, f func(T) error) error {
	return background.Each(len(items), concurrency, func(i int) error { return f(items[i]) })
}
