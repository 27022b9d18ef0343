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
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

const (
	// checkHostsEvery is how often each host compares the record with its view.
	checkHostsEvery = 5 * time.Second
	// settleTime is how long the record must be unchanged before a scan. It outlasts the saves of a host that has left.
	settleTime = 10 * time.Second
	// mixedSettleTime replaces it while the hosts have different builds. A rolling update would only make the
	// scan start over, but some clusters stay mixed, such as one with two processor architectures.
	mixedSettleTime = 10 * time.Minute
)

// A repairer rewrites the entries of an index whose keys may have changed. Every host runs one. They agree through the index's
// [record] on whether a scan is due, who runs it, and how far it has come.
type repairer struct {
	indexer

	node     *cluster.Cluster
	build    string
	failures logs.Throttle

	sampled     bool
	disagrees   bool      // the sample has disagreed, which the record doesn't show yet
	seenVersion uint64    // the version of the record
	changedAt   time.Time // when this member saw it change, other than by its own scan
	batches     indexPosition
}

// run repairs the index whenever that is due, until ctx is done.
func (p *repairer) run(ctx context.Context) {
	for {
		began := time.Now()
		var more bool
		err := storecall.Once(ctx, reindexTimeout, func(ctx context.Context) (err error) {
			more, err = p.step(ctx)
			return err
		})

		wait := checkHostsEvery
		switch {
		case more:
			wait = time.Since(began) // leave the store to the grains for half of the time
		case errors.Is(err, driver.ErrStale): // another host was quicker
			wait = reindexEvery
		case err != nil && ctx.Err() == nil && p.failures.Allow(time.Minute):
			p.log.Warn("state: cannot check whether the keys of an index have changed", "error", err)
		}
		if !background.Sleep(ctx, wait) {
			return
		}
	}
}

// step updates the record, and scans one batch if that is this member's job. It reports whether another batch should follow.
func (p *repairer) step(ctx context.Context) (more bool, _ error) {
	r, err := loadRecord(ctx, p.store, p.id)
	if err != nil {
		return false, err
	}
	self, ids := p.hosts() // after the load, so that the view is no older than the record
	if self == "" {
		return false, nil
	}

	if r.updateHosts(ids, host{ID: self, Build: p.build}) || p.disagrees {
		if p.disagrees {
			r.distrust()
		}
		if err := r.save(ctx, p.store, p.id); err != nil {
			return false, err
		}
		p.disagrees = false
	}
	if r.version != p.seenVersion {
		p.seenVersion = r.version
		p.changedAt = time.Now()
	}

	if !p.sampled {
		agrees, err := p.sample(ctx)
		if errors.Is(err, driver.ErrIndexNotReady) { // it is still being built
			return false, nil
		}
		p.sampled = err == nil
		p.disagrees = p.sampled && !agrees
		return p.disagrees, err
	}
	if r.Done || r.scanner() != self || !p.hasSettled(&r) {
		return false, nil
	}
	return p.scan(ctx, &r)
}

// hosts returns the IDs of this member and of all members that can save the kind, which includes those that are leaving. The
// first is empty unless this member is up, because its view may then be outdated.
func (p *repairer) hosts() (self string, all []string) {
	me, _ := p.node.Self()
	for _, m := range p.node.View().Members {
		if m.Hosts(p.id.Kind) {
			all = append(all, m.ID)
		}
	}
	if me.Status != cluster.Up || !slices.Contains(all, me.ID) {
		return "", nil
	}
	return me.ID, all
}

func (p *repairer) hasSettled(r *record) bool {
	if r.isMixed() {
		return time.Since(p.changedAt) >= mixedSettleTime
	}
	return time.Since(p.changedAt) >= settleTime
}

// scan rewrites the entries of the next batch of identities, and records that in r. The store skips an identity that changes
// meanwhile, whose activation has written its entries.
func (p *repairer) scan(ctx context.Context, r *record) (more bool, _ error) {
	batch, last, err := p.nextBatch(ctx, &p.batches, func(limit int) ([]string, error) {
		return p.store.Identities(ctx, p.id.Kind, "", r.Scanned, limit)
	})
	if err != nil {
		return false, err
	}
	// An unreadable identity keeps its entries. Making it stale could fail every query, although the keys have rarely changed.
	batch = slices.DeleteFunc(batch, func(r driver.Reindexed) bool { return r.Failed })
	if err := p.refresh(ctx, batch); err != nil {
		return false, err
	}

	r.Scanned, r.Done = last, last == ""
	if err := r.save(ctx, p.store, p.id); err != nil {
		return false, err
	}
	p.seenVersion = r.version
	if r.Done {
		p.log.Info("state: an index is up to date with this build")
	}
	return !r.Done, nil
}
