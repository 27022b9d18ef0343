package index

import (
	"cmp"
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file spot-checks an index when a member starts, by comparing a few stored entries with the keys that this program computes. A
// difference blocks the index until repair.go has rewritten all entries.

const (
	// A sample has the first sampleSize entries, and the first sampleSize identities.
	sampleSize = 50
	// sampleKeys is how many keys of each identity it looks up.
	sampleKeys = 4
)

// blockIfSampleIsWrong checks a sample, and blocks the index unless that is correct.
func (in indexer) blockIfSampleIsWrong(ctx context.Context) (correct bool, _ error) {
	correct, err := in.checkSample(ctx)
	if err == nil && !correct {
		err = in.block(ctx)
	}
	return correct, err
}

// checkSample reports whether some entries are right, and whether some identities have theirs. It ignores the identities that are
// unreadable, stale or change meanwhile. It returns ErrIndexNotReady until the index is built, and while many identities are stale.
func (in indexer) checkSample(ctx context.Context) (correct bool, _ error) {
	firstEntries := driver.IndexQuery{IndexID: in.id, End: indexkey.End, Limit: sampleSize, AllowStale: true}
	entries, err := in.store.Entries(ctx, firstEntries)
	if err != nil {
		return false, err
	}
	identities, err := in.store.Identities(ctx, in.id.Kind, "", "", sampleSize)
	if err != nil {
		return false, err
	}
	for _, e := range entries {
		identities = append(identities, e.Identity)
	}
	slices.Sort(identities)
	batch, err := in.readKeys(ctx, slices.Compact(identities))
	if err != nil {
		return false, err
	}

	// A version that is not stale now has its entries, so compare only with those that are read afterward.
	stale, err := in.store.Stale(ctx, in.id, "", maxBatchIdentities)
	if err != nil || len(stale) == maxBatchIdentities {
		return false, cmp.Or(err, driver.ErrIndexNotReady)
	}
	batch = slices.DeleteFunc(batch, func(r driver.Reindexed) bool { return r.Failed || slices.Contains(stale, r.Identity) })
	if entries, err = in.store.Entries(ctx, firstEntries); err != nil {
		return false, err
	}

	wrong := make([]bool, len(batch))
	err = storeclient.ReadEach(len(batch), func(i int) (err error) {
		r := batch[i]
		wrong[i] = slices.ContainsFunc(entries, func(e driver.IndexEntry) bool {
			return e.Identity == r.Identity && e.Record.Version == r.Version && !slices.Contains(r.Keys, e.Key)
		})
		if !wrong[i] {
			wrong[i], err = in.lacksEntry(ctx, r)
		}
		return err
	})
	return !slices.Contains(wrong, true), err
}

// lacksEntry reports whether one of the first keys of r has no entry, although r is still the stored version. It
// excuses the zero state, to which v0.17.0 gave no keys, so that an upgrade blocks no index.
func (in indexer) lacksEntry(ctx context.Context, r driver.Reindexed) (bool, error) {
	for _, key := range r.Keys[:min(len(r.Keys), sampleKeys)] {
		// No identity contains NUL, so none lies between r.Identity and this position.
		above := r.Identity + "\x01"
		q := driver.IndexQuery{IndexID: in.id, Descending: true, Key: key, Identity: above, End: key, Limit: 1, AllowStale: true}
		found, err := in.store.Entries(ctx, q)
		if err != nil {
			return false, err
		}
		if len(found) == 0 || found[0].Identity != r.Identity {
			id := cluster.Identity{Kind: in.id.Kind, Identity: r.Identity}
			now, err := in.store.Load(ctx, id, actor.Token{})
			if err != nil || now.Version != r.Version {
				return false, err
			}
			value, err := in.format.Read(ctx, in.store, id, &now)
			return err == nil && !in.format.Codec().IsZero(value), err
		}
	}
	return false, nil
}
