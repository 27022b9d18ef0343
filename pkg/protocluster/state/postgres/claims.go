package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file saves the changes that claim a key of a unique index. If another identity already has the key, the claim is lost, and
// PostgreSQL aborts the whole transaction. The store then finds the changes that have lost, and tries the others again.

// selectLostClaims returns the numbers of the claims that another identity has won.
const selectLostClaims = `SELECT q.n
	FROM unnest($1::bigint[], $2::text[], $3::text[], $4::text[], $5::bytea[]) AS q (n, kind, identity, name, key),
	LATERAL (SELECT FROM grain_index_entry e WHERE e.kind = q.kind AND e.name = q.name AND e.key BETWEEN q.key AND q.key
		AND e.claimed AND e.identity <> q.identity ORDER BY e.key LIMIT 1) e`

// errRequeue means that a change was not saved because of another one in its batch, and must be queued again.
var errRequeue = errors.New("the claim is undecided")

// A uniqueKey is a key that a change adds to a unique index.
type uniqueKey struct{ kind, name, key string }

func (c saveInput) claimedKeys() (all []uniqueKey) {
	for _, keys := range c.Indexes {
		for _, key := range keys.Claimed {
			all = append(all, uniqueKey{c.ID.Kind, keys.Name, key})
		}
	}
	return all
}

// saveClaims saves a batch of changes that claim keys. If any of them has lost its key, it finds all the losers
// with one query, and leaves the others to a later batch.
func (s *Store) saveClaims(ctx context.Context, batch []*saveCall, mode lockMode) error {
	err := s.saveBatch(ctx, deferConflicting(batch), mode)
	if !errors.Is(err, driver.ErrDuplicate) || len(batch) == 1 {
		return err
	}

	var claims columns
	for i, c := range batch {
		c.Err = errRequeue
		for _, k := range c.In.claimedKeys() {
			claims.add(int64(i), k.kind, c.Key.Identity, k.name, []byte(k.key))
		}
	}

	lost, queryErr := queryAll(ctx, s, pgx.RowTo[int], selectLostClaims, claims...)
	if queryErr != nil {
		return err // package groupcommit then finds the losers by splitting the batch
	}

	for _, i := range lost {
		batch[i].Err = err
	}
	return nil
}

// deferConflicting returns the calls that share no key with an earlier one, and marks the others for a later batch.
func deferConflicting(batch []*saveCall) (first []*saveCall) {
	seen := make(map[uniqueKey]bool, len(batch))
	for _, c := range batch {
		claims := c.In.claimedKeys()
		if slices.ContainsFunc(claims, func(k uniqueKey) bool { return seen[k] }) {
			c.Err = errRequeue
			continue
		}
		c.Err = nil
		first = append(first, c)
		for _, k := range claims {
			seen[k] = true
		}
	}
	return first
}
