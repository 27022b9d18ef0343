package index

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/index/agreement"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file rewrites an index's entries after the code that computes their keys may have changed. A host is a member that hosts
// the index's kind, and a scan is one pass over all identities. Each host also checks a sample of the entries when it starts.

const (
	// checkHostsEvery is how often each host compares the record with its view.
	checkHostsEvery = 5 * time.Second
	// stableTime is how long the record must be unchanged before a scan. It outlasts the saves of a host that has left.
	stableTime = 10 * time.Second
)

// A repairer rewrites the entries of an index whose keys may have changed. Every host runs one. They agree through the index's
// [agreement.Record] on whether a scan is due, who runs it, and how far it has come.
type repairer struct {
	indexer

	node     *cluster.Cluster
	failures logs.Throttle

	sampled     bool
	seenVersion uint64    // the version of the record
	changedAt   time.Time // when this member saw it change, other than by its own scan
	position    indexPosition
}

// run repairs the index whenever that is due, until ctx is done.
func (rp *repairer) run(ctx context.Context) {
	for {
		began := time.Now()
		var more bool
		err := storeclient.Once(ctx, reindexTimeout, func(ctx context.Context) (err error) {
			more, err = rp.step(ctx)
			return err
		})

		wait := checkHostsEvery
		switch {
		case more:
			wait = time.Since(began) // leave the store to the grains for half of the time
		case errors.Is(err, driver.ErrStale): // another host was quicker
			wait = reindexEvery
		case err != nil && ctx.Err() == nil && rp.failures.Allow(time.Minute):
			rp.log.Warn("state: cannot check whether the keys of an index have changed", "error", err)
		}
		if !background.Sleep(ctx, wait) {
			return
		}
	}
}

// step updates the record, and scans one batch if that is this member's job. It reports whether another batch should follow.
func (rp *repairer) step(ctx context.Context) (more bool, _ error) {
	r, err := agreement.Load(ctx, rp.store, rp.id)
	if err != nil {
		return false, err
	}
	self, ids := rp.hosts() // after the load, so that the view is no older than the record
	if self == "" {
		return false, nil
	}

	if r.UpdateHosts(ids, self) {
		if err := r.Save(ctx, rp.store, rp.id); err != nil {
			return false, err
		}
	}
	if r.Version != rp.seenVersion {
		rp.seenVersion = r.Version
		rp.changedAt = time.Now()
	}

	switch {
	case !rp.sampled, r.Done && r.IsUnverified(self):
		return false, rp.sample(ctx, &r, self)
	case r.Done, r.ScannerID() != self, time.Since(rp.changedAt) < stableTime:
		return false, nil
	}
	return rp.scan(ctx, &r)
}

// sample checks a sample. If that follows a scan and is correct, this member has the scanner's keys, and is now verified.
func (rp *repairer) sample(ctx context.Context, r *agreement.Record, self string) error {
	correct, err := rp.blockIfSampleIsWrong(ctx)
	if errors.Is(err, driver.ErrIndexNotReady) { // it is still being built
		return nil
	}
	if err != nil {
		return err
	}

	rp.sampled = true
	if correct && r.Done && r.IsUnverified(self) {
		r.MarkVerified(self)
		return r.Save(ctx, rp.store, rp.id)
	}
	return nil
}

// hosts returns the IDs of this member and of all members that can save the kind, which includes those that are leaving. The
// first is empty unless this member is up, because its view may then be outdated.
func (rp *repairer) hosts() (self string, all []string) {
	me, _ := rp.node.Self()
	for _, m := range rp.node.View().Members {
		if m.Hosts(rp.id.Kind) {
			all = append(all, m.ID)
		}
	}
	if me.Status != cluster.Up || !slices.Contains(all, me.ID) {
		return "", nil
	}
	return me.ID, all
}

// scan rewrites the entries of the next batch of identities, and records that in r. The store skips an identity that changes
// meanwhile, whose activation has written its entries.
func (rp *repairer) scan(ctx context.Context, r *agreement.Record) (more bool, _ error) {
	batch, last, err := rp.nextBatch(ctx, &rp.position, func(ctx context.Context, limit int) ([]string, error) {
		return rp.store.Identities(ctx, rp.id.Kind, "", r.LastScanned, limit)
	})
	if err != nil {
		return false, err
	}
	// An unreadable identity keeps its entries. Making it stale could fail every query, although the keys have rarely changed.
	batch = slices.DeleteFunc(batch, func(r driver.Reindexed) bool { return r.Failed })
	if err := rp.replaceEntries(ctx, batch); err != nil {
		return false, err
	}

	r.LastScanned = last
	r.Done = last == ""
	if err := r.Save(ctx, rp.store, rp.id); err != nil {
		return false, err
	}
	rp.seenVersion = r.Version
	if r.Done {
		rp.log.Info("state: an index is up to date with this build")
	}
	return !r.Done, nil
}
