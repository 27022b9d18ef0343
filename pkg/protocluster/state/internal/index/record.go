package index

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// This file has the stored record through which the members agree on repairing an index (repair.go). A build is the fingerprint of an
// executable, and different builds may compute different keys. A scan rewrites all entries, and one host, the scanner, runs it. A
// sample is the spot check of the entries that each host makes when it starts.

// A repairRecord says which code the entries of an index come from, and which members write them.
//
// Invariant: if Done is set, a member of Build has rewritten every entry since the last host left that may have had other keys.
type repairRecord struct {
	Build       string `json:"build"`
	LastScanned string `json:"scanned,omitempty"` // the last identity of an unfinished scan
	Done        bool   `json:"done,omitempty"`
	Hosts       []host `json:"hosts"` // in the order in which they registered

	version uint64
}

// A host is a member that hosts the index's kind.
type host struct {
	ID string `json:"id"`
	// Build is empty until the member registers. One of v0.16.0 or without the index never does.
	Build string `json:"build,omitempty"`
	// Suspect is set if it was there when a sample found a wrong entry, so that its keys may differ from those of others with its build.
	Suspect bool `json:"suspect,omitempty"`
}

func recordID(id driver.IndexID) cluster.Identity {
	return cluster.Identity{Kind: storecall.IndexRecordKind, Identity: id.Kind + "/" + id.Name}
}

func loadRecord(ctx context.Context, store driver.Store, id driver.IndexID) (r repairRecord, _ error) {
	stored, err := store.Load(ctx, recordID(id), actor.Token{})
	if json.Unmarshal(stored.State.JSON, &r) != nil {
		r = repairRecord{} // which leads to a scan
	}
	r.version = stored.Version
	return r, err
}

// save returns [driver.ErrStale] if another member has changed the record since it was loaded.
func (r *repairRecord) save(ctx context.Context, store driver.Store, id driver.IndexID) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	err = store.Save(ctx, &driver.Change{ID: recordID(id), Writer: rand.Uint64N(1 << 63),
		From: r.version, Version: r.version + 1, State: driver.Value{Type: 1, JSON: data}})
	if err == nil {
		r.version++
	}
	return err
}

// updateHosts makes the hosts those with the given IDs, which include self, and reports whether r has changed. It starts the scan
// over if a host has left that may have had other keys, or if self is to scan and has another build.
func (r *repairRecord) updateHosts(ids []string, self host) (changed bool) {
	before := slices.Clone(r.Hosts)
	r.Hosts = slices.DeleteFunc(r.Hosts, func(h host) bool { return !slices.Contains(ids, h.ID) })
	for _, h := range before {
		if left := !slices.Contains(ids, h.ID); left && (h.Suspect || h.Build != r.Build) {
			r.restartScan()
		}
	}

	for _, id := range ids {
		if r.hostIndex(id) < 0 {
			r.Hosts = append(r.Hosts, host{ID: id})
		}
	}
	if i := r.hostIndex(self.ID); r.Hosts[i].Build == "" { // self registers, which moves it to the end
		self.Suspect = r.Hosts[i].Suspect
		r.Hosts = append(slices.Delete(r.Hosts, i, i+1), self)
	}

	if r.scannerID() == self.ID && r.Build != self.Build {
		r.Build = self.Build
		r.restartScan()
		return true
	}
	return !slices.Equal(before, r.Hosts)
}

// markHostsSuspect records that a sample has found a wrong entry. Any of the current hosts may be the one with the other keys.
func (r *repairRecord) markHostsSuspect() {
	for i := range r.Hosts {
		r.Hosts[i].Suspect = len(r.Hosts) > 1
	}
	r.restartScan()
}

func (r *repairRecord) restartScan() { r.LastScanned, r.Done = "", false }

func (r *repairRecord) hostIndex(id string) int {
	return slices.IndexFunc(r.Hosts, func(h host) bool { return h.ID == id })
}

// scannerID returns the ID of the host that has registered last. In an upgrade and in a rollback, it runs the code that will stay.
func (r *repairRecord) scannerID() string {
	for _, h := range slices.Backward(r.Hosts) {
		if h.Build != "" {
			return h.ID
		}
	}
	return ""
}

// hasMixedBuilds reports whether a host has another build than the scanner.
func (r *repairRecord) hasMixedBuilds() bool {
	return slices.ContainsFunc(r.Hosts, func(h host) bool { return h.Build != r.Build })
}
