package membership

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// storage reads, writes and watches the view store, and logs its outages. It is safe for
// concurrent use.
type storage struct {
	config  *Config
	remains func() string             // returns the suffix of the warning that reads are failing
	last    *watchable.Value[*Record] // the latest record read, or nil

	mu        sync.Mutex
	data      []byte           // the last record parsed
	view      *sealedview.View // the view in data
	garbled   error
	reads     outage
	writes    outage
	announces outage
	fullAt    *uint64 // the record's version when a full view was last logged, or nil
	stats     Stats   // counters only
}

// outage tracks the health of one kind of store operation.
type outage struct {
	what  string
	since time.Time // when failures began, or zero
	once  bool      // the operation has succeeded at least once
	slow  bool      // responses are slow
}

func (u *storage) init(config *Config, remains func() string) {
	u.config, u.remains, u.last = config, remains, watchable.New[*Record](nil)
	u.reads.what = "read the view store"
	u.writes.what = "write to the view store"
	u.announces.what = "send a join request to the view store"
}

// late returns the latency above which a warning is logged. Lease renewal does not
// involve the store, but every view change does.
func (u *storage) late() time.Duration { return u.config.Params.Lease / 2 }

// read performs a ReadStore effect that was requested at the time sent. It returns the
// resulting event, and the record if the read succeeded.
func (u *storage) read(ctx context.Context, sent time.Duration) (sealedview.Read, *Record) {
	e := sealedview.Read{Sent: sent}
	ctx, cancel := context.WithTimeout(ctx, u.config.Params.StoreTimeout())
	defer cancel()
	asked := time.Now()
	r, err := u.config.Store.Read(ctx)
	u.took(&u.reads, err, time.Since(asked))
	u.answered(&u.reads, err, func(s *Stats) { s.StoreReads++ })
	if err != nil {
		e.Err = err
		return e, nil
	}
	e.Version = r.Version
	if r.Version != 0 {
		e.View, e.Garbled = u.parse(r.Data)
	}
	e.Joiners = u.joiners(r.Joiners)
	return e, &r
}

// watch calls changed whenever the store may have changed.
func (u *storage) watch(ctx context.Context, changed func()) {
	for {
		last, another := u.last.Load()
		if last != nil {
			err := u.config.Store.Wait(ctx, *last)
			if ctx.Err() != nil {
				return
			}
			if err != nil {
				u.waited()
				if !background.Sleep(ctx, u.config.Params.Renew) {
					return
				}
				continue
			}
			changed()
		}
		select {
		case <-another:
		case <-ctx.Done():
			return
		}
	}
}

// parse parses a record. It caches the last result, because each view arrives from the
// store and from several members.
func (u *storage) parse(record []byte) (*sealedview.View, error) {
	record = bytes.TrimRight(record, " ") // only the store's copy is padded
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.data == nil || !bytes.Equal(u.data, record) {
		u.data = append([]byte{}, record...)
		u.view, u.garbled = sealedview.Parse(record)
	}
	return u.view, u.garbled
}

// joiners parses join requests, which are untrusted input.
func (u *storage) joiners(announced [][]byte) []sealedview.Member {
	members := make([]sealedview.Member, 0, len(announced))
	seen := make(map[string]bool, len(announced))
	bad := 0
	for _, data := range announced {
		var m sealedview.Member
		if json.Unmarshal(data, &m) != nil || checkSender(m.ID, m.Address) != nil || seen[m.ID] || !admissible(m) {
			bad++
			continue
		}
		seen[m.ID] = true
		members = append(members, m)
	}
	u.mu.Lock()
	before := u.stats.BadJoiners
	u.stats.BadJoiners = bad
	u.mu.Unlock()
	if bad > before {
		u.config.Logger.Warn("membership: the view store contains invalid join requests; another program may be writing to it",
			"count", bad)
	}
	return members
}

// admissible reports whether m would be valid in a view.
func admissible(m sealedview.Member) bool {
	m.State = sealedview.Active
	v := sealedview.View{
		Cluster: "x", Epoch: 1, Seal: "x", Nonce: "x", Mode: sealedview.Council, Members: []sealedview.Member{m},
	}
	return v.Check() == nil
}

// write performs a WriteStore effect that was requested at the time sent, and returns the
// resulting event.
func (u *storage) write(ctx context.Context, sent time.Duration, w sealedview.WriteStore) sealedview.WriteResult {
	e := sealedview.WriteResult{Sent: sent, Nonce: w.View.Nonce}
	ctx, cancel := context.WithTimeout(ctx, u.config.Params.StoreTimeout())
	defer cancel()
	data, err := encodeRecord(w.View, w.Padding)
	if err == nil {
		asked := time.Now()
		e.Version, err = u.config.Store.Write(ctx, data, w.Version)
		u.took(&u.writes, err, time.Since(asked))
	}
	switch {
	case err == nil:
		e.Applied = true
		u.answered(&u.writes, nil, func(s *Stats) { s.StoreWrites++ })
	case errors.Is(err, u.config.Conflict):
		u.answered(&u.writes, nil, func(s *Stats) { s.StoreConflicts++ })
	case errors.Is(err, sealedview.ErrTooLarge):
		e.Err = err
		u.tooLarge(w, err)
	default:
		e.Err = err
		u.answered(&u.writes, err, nil)
	}
	return e
}

// encodeRecord returns v's stored form, followed by padding spaces. It rejects a record that is too large
// to parse, because some stores would accept it, and every member would then find the record corrupt.
func encodeRecord(v *sealedview.View, padding int) ([]byte, error) {
	data, err := v.Encode()
	if err != nil {
		return nil, err
	}
	data = append(data, bytes.Repeat([]byte{' '}, padding)...)
	if len(data) > sealedview.MaxRecord {
		return nil, fmt.Errorf("membership: %w: a view is limited to %d bytes in any store; "+
			"use fewer members, or fewer or shorter kind names", sealedview.ErrTooLarge, sealedview.MaxRecord)
	}
	return data, nil
}

// tooLarge counts a write that exceeded a size limit, and logs it once for each version of the
// record. It is not tracked as an outage, so that neither warning can suppress the other.
func (u *storage) tooLarge(w sealedview.WriteStore, err error) {
	u.mu.Lock()
	u.stats.StoreErrors++
	logged := u.fullAt != nil && *u.fullAt == w.Version
	u.fullAt = new(w.Version)
	u.mu.Unlock()
	if !logged {
		u.config.Logger.Warn("membership: the view is full; nodes that do not fit must wait to join",
			"proposed_members", len(w.View.Members), "error", err)
	}
}

// answered records the result of an operation. It logs when that kind of operation starts
// failing and when it recovers.
func (u *storage) answered(kind *outage, err error, count func(*Stats)) {
	if errors.Is(err, context.Canceled) {
		return // the node is shutting down
	}
	now, log := time.Now(), u.config.Logger
	u.mu.Lock()
	out, again := kind.since, " now"
	if kind.once {
		again = " again"
	}
	switch {
	case err != nil:
		u.stats.StoreErrors++
		if out.IsZero() {
			kind.since = now
		}
	default:
		kind.since, kind.once = time.Time{}, true
		count(&u.stats)
	}
	u.mu.Unlock()
	switch {
	case err != nil && out.IsZero():
		remains := ""
		if kind == &u.reads {
			remains = u.remains()
		}
		log.Warn("membership: cannot "+kind.what+remains, "error", err)
	case err == nil && !out.IsZero():
		log.Info("membership: can "+kind.what+again, "after", now.Sub(out).Round(time.Millisecond).String())
	}
}

// took logs when an operation becomes slow and when it recovers, with hysteresis.
func (u *storage) took(kind *outage, err error, d time.Duration) {
	if err != nil && !errors.Is(err, u.config.Conflict) {
		return
	}
	u.mu.Lock()
	before := kind.slow
	kind.slow = d > u.late() || before && d > u.late()/2
	now := kind.slow
	u.mu.Unlock()
	switch log := u.config.Logger; {
	case now && !before:
		log.Warn("membership: slow to "+kind.what+"; joins, leaves and failover will be delayed",
			"took", d.Round(time.Millisecond).String())
	case before && !now:
		log.Info("membership: no longer slow to "+kind.what, "took", d.Round(time.Millisecond).String())
	}
}

// withdrawn clears any join request outage, so that no recovery is logged for a request
// that is no longer needed.
func (u *storage) withdrawn() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.announces.since = time.Time{}
}

// waited counts a failed Wait. It logs nothing, because the cause is either harmless or
// also makes reads fail.
func (u *storage) waited() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.stats.StoreErrors++
}

// report adds the counters to a Stats.
func (u *storage) report(to *Stats) {
	u.mu.Lock()
	defer u.mu.Unlock()
	to.StoreReads, to.StoreWrites, to.StoreConflicts = u.stats.StoreReads, u.stats.StoreWrites, u.stats.StoreConflicts
	to.StoreErrors, to.BadJoiners, to.StoreOut = u.stats.StoreErrors, u.stats.BadJoiners, u.reads.since
}
