package index

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index/agreement"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file blocks an index that has a wrong entry, so that its queries and claims fail as if it were being built. The store already
// refuses both while any identity is stale, at no cost to them. A block is therefore a stale identity without data, the blocker, which
// the indexers leave stale until the index is repaired.

var errBlocked = errors.New("its keys have changed, and it is being repaired")

// blocker returns the identity that is stale while ix is blocked. It is part of the stored format.
func (ix *Index) blocker() string { return storeclient.IndexRecordKind + "/" + ix.id.Name }

// block blocks the index, and starts its repair.
func (in indexer) block(ctx context.Context) error {
	in.log.Warn("state: an index doesn't match its Keys function, so it is not ready until all members agree and it has been repaired")
	for {
		err := in.tryBlock(ctx)
		if anotherWasQuicker := errors.Is(err, driver.ErrStale); !anotherWasQuicker {
			return err
		}
	}
}

func (in indexer) tryBlock(ctx context.Context) error {
	r, err := agreement.Load(ctx, in.store, in.id)
	if err != nil {
		return err
	}
	r.MarkHostsUnverified()
	if err := r.Save(ctx, in.store, in.id); err != nil { // first, or an indexer would end the block
		return err
	}

	id := cluster.Identity{Kind: in.id.Kind, Identity: in.blocker()}
	stored, err := in.store.Load(ctx, id, actor.Token{})
	if err == nil && stored.Version == 0 { // only an identity with a record can be stale
		stored.Version = 1
		err = in.store.Save(ctx, &driver.Change{ID: id, Writer: rand.Uint64N(1 << 63), Version: stored.Version})
	}
	if err != nil {
		return err
	}
	return in.store.Reindex(ctx, in.id, []driver.Reindexed{{Identity: id.Identity, Version: stored.Version, Failed: true}},
		driver.IndexProgress{})
}
