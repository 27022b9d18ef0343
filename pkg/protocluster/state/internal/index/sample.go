package index

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// This file spot-checks an index when a member starts, by comparing a few stored entries with the keys that this program computes. A
// difference makes repair.go rewrite all entries.

const (
	// A sample has the first sampleSize entries, and the first sampleSize identities.
	sampleSize = 50
	// sampleKeys is how many keys of each identity it looks up.
	sampleKeys = 4
)

// checkSample reports whether some entries are right, and whether some identities have theirs. It ignores the identities that are
// unreadable or change meanwhile. It returns ErrIndexNotReady until the index is built.
func (in indexer) checkSample(ctx context.Context) (correct bool, _ error) {
	entries, err := in.store.Entries(ctx, driver.IndexQuery{IndexID: in.id, End: indexkey.End, Limit: sampleSize, AllowStale: true})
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

	wrong := make([]bool, len(batch))
	err = storecall.ReadEach(len(batch), func(i int) (err error) {
		r := batch[i]
		if r.Failed {
			return nil
		}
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

// lacksEntry reports whether one of the first keys of r has no entry, although r is still the stored version.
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
			now, err := in.store.Load(ctx, cluster.Identity{Kind: in.id.Kind, Identity: r.Identity}, actor.Token{})
			return now.Version == r.Version, err
		}
	}
	return false, nil
}
