package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
)

const (
	// reindexBatch is the number of identities that are indexed in one transaction.
	reindexBatch = 250
	// reindexEvery is how often each member looks for identities that an index lacks.
	reindexEvery = time.Second
	// reindexTimeout limits the work on one batch, which may have to replay long journals.
	reindexTimeout = time.Minute
)

// An indexer adds the identities that were saved without an index to that index: those that were stored before it
// existed, and those that a member without it has saved since.
type indexer struct {
	*index

	store IndexStore
}

// Prepare creates the kind's indexes. Join calls it before the member serves any request. It also indexes one
// batch, so that the index of a new or small kind is ready when Join returns.
func (k *keeper) Prepare(ctx context.Context) error {
	for _, ix := range k.indexes {
		w := indexer{ix, k.store.(IndexStore)}
		var progress IndexProgress
		if err := retry(ctx, &admission.NewStore(storeTimeout).Writes, func(ctx context.Context) (err error) {
			progress, err = w.store.OpenIndex(ctx, ix.IndexID)
			return err
		}); err != nil {
			return fmt.Errorf("state: create the index %q of kind %q: %w", ix.Name, ix.Kind, err)
		}
		_ = once(ctx, storeTimeout, func(ctx context.Context) error { // run repeats the work, and reports its errors
			_, err := w.advance(ctx, progress, "", func(error) {})
			return err
		})
	}
	return nil
}

// run keeps the index complete until ctx is done.
func (w indexer) run(ctx context.Context, node *cluster.Cluster) {
	log := node.System().Logger().With("kind", w.Kind, "index", w.Name)
	var warned logs.Throttle
	warn := func(err error) {
		if ctx.Err() == nil && warned.Allow(warnEvery) {
			log.Warn("state: cannot update an index, so its queries may fail", "error", err)
		}
	}
	w.checkKeys(ctx, log)
	var seen IndexProgress
	for stale := ""; ; {
		var more bool
		err := once(ctx, reindexTimeout, func(ctx context.Context) error {
			now, err := w.store.OpenIndex(ctx, w.IndexID)
			if err != nil || !now.Built && now != seen { // another member is building it
				seen = now
				return err
			}
			next, err := w.advance(ctx, now, stale, warn)
			if err == nil {
				if next.Built && !now.Built {
					log.Info("state: built an index")
				}
				seen, stale, more = next.IndexProgress, next.stale, !next.Built || next.stale != ""
			}
			return err
		})
		if err != nil {
			warn(err)
		}
		if !more && !background.Sleep(ctx, reindexEvery) {
			return
		}
	}
}

// checkKeys logs an error if a sample of the entries shows that the Keys function has changed.
func (w indexer) checkKeys(ctx context.Context, log *slog.Logger) {
	if err := once(ctx, reindexTimeout, func(ctx context.Context) error {
		_, err := w.find(ctx, w.store, IndexQuery{End: keysEnd, Limit: 20})
		return err
	}); errors.Is(err, errOtherKeys) {
		log.Error("state: queries of an index may miss results", "error", err)
	}
}

// An indexPosition is how far an indexer has come.
type indexPosition struct {
	IndexProgress

	stale string // the last identity of an unfinished pass over the stale ones
}

// advance indexes the next batch of the build, unless that is finished, and then the next batch of the stale
// identities. It passes the errors of single identities to unreadable.
func (w indexer) advance(ctx context.Context, p IndexProgress, stale string, unreadable func(error)) (indexPosition, error) {
	if !p.Built {
		batch, err := w.store.Identities(ctx, w.Kind, "", p.Scanned, reindexBatch)
		if err != nil {
			return indexPosition{}, err
		}
		if p.Built = len(batch) < reindexBatch; !p.Built {
			p.Scanned = batch[len(batch)-1]
		}
		if err := w.reindex(ctx, batch, p, unreadable); err != nil || !p.Built {
			return indexPosition{IndexProgress: p}, err
		}
	}
	batch, err := w.store.Stale(ctx, w.IndexID, stale, reindexBatch)
	if err == nil && len(batch) > 0 {
		err = w.reindex(ctx, batch, p, unreadable)
	}
	switch {
	case err != nil:
		return indexPosition{}, err
	case len(batch) == reindexBatch:
		return indexPosition{p, batch[len(batch)-1]}, nil
	}
	return indexPosition{IndexProgress: p}, nil
}

// reindex replaces the entries of the given identities. One that changes meanwhile is skipped, because that
// change either writes its entries or makes it stale.
func (w indexer) reindex(ctx context.Context, identities []string, p IndexProgress, unreadable func(error)) error {
	batch, err := w.readKeys(ctx, identities, unreadable)
	if err != nil {
		return err
	}
	return w.store.Reindex(ctx, w.IndexID, batch, p)
}

// readKeys computes the keys of stored identities.
func (w indexer) readKeys(ctx context.Context, identities []string, unreadable func(error)) ([]Reindexed, error) {
	batch := make([]Reindexed, len(identities))
	return batch, readEach(len(batch), func(i int) error {
		id := cluster.Identity{Kind: w.Kind, Identity: identities[i]}
		r, err := w.store.Load(ctx, id, actor.Token{})
		if err != nil {
			return err
		}
		var keys []string
		value, err := w.read(ctx, w.store, id, r)
		if err == nil {
			keys, err = w.keysOf(value)
		} else if !errors.Is(err, errUnreadable) {
			return err
		}
		if batch[i] = (Reindexed{Identity: id.Identity, Version: r.Version, Keys: keys, Failed: err != nil}); err != nil {
			unreadable(fmt.Errorf("%w; repair or erase %q", err, id))
		}
		return nil
	})
}

// takenWhileStale is IndexStore.Taken for an index that lacks only a batch of stale identities, which it reads. Claims
// can therefore succeed during a rolling update, although the index is then rarely ready.
func (w indexer) takenWhileStale(ctx context.Context, id cluster.Identity, keys []string) (bool, error) {
	if p, err := w.store.OpenIndex(ctx, w.IndexID); err != nil || !p.Built {
		return false, cmp.Or(err, ErrIndexNotReady)
	}
	stale, err := w.store.Stale(ctx, w.IndexID, "", reindexBatch)
	if err != nil || len(stale) == reindexBatch {
		return false, cmp.Or(err, ErrIndexNotReady)
	}
	others, err := w.readKeys(ctx, slices.DeleteFunc(stale, func(s string) bool { return s == id.Identity }), func(error) {})
	if err != nil {
		return false, err
	}
	for _, other := range others {
		if slices.ContainsFunc(other.Keys, func(key string) bool { return slices.Contains(keys, key) }) {
			return true, nil
		}
	}
	taken, err := w.store.Taken(ctx, id, w.Name, keys) // covers the identities that were no longer stale
	if errors.Is(err, ErrIndexNotReady) && !slices.ContainsFunc(others, func(r Reindexed) bool { return r.Failed }) {
		return false, nil
	}
	return taken, err
}
