// Package agreement has the stored record through which the members agree on repairing an index.
//
// A build is the fingerprint of an executable, and different builds may compute different keys. A scan rewrites all entries, and one
// host, the scanner, runs it. A sample is the spot check of the entries that each Host makes when it starts.
package agreement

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

// A Record says which code the entries of an index come from, and which members write them.
//
// Invariant: if Done is set, a member of Build has rewritten every entry since the last host left that may have had other keys.
type Record struct {
	Build       string `json:"build"`
	LastScanned string `json:"scanned,omitempty"` // the last identity of an unfinished scan
	Done        bool   `json:"done,omitempty"`
	Hosts       []Host `json:"hosts"` // in the order in which they registered

	Version uint64 `json:"-"` // of the stored record
}

// A Host is a member that hosts the index's kind.
type Host struct {
	ID string `json:"id"`
	// Build is empty until the member registers. One without the index never does.
	Build string `json:"build,omitempty"`
	// Suspect is set if it was there when a sample found a wrong entry, so that its keys may differ from those of others with its build.
	Suspect bool `json:"suspect,omitempty"`
}

func recordID(id driver.IndexID) cluster.Identity {
	return cluster.Identity{Kind: storecall.IndexRecordKind, Identity: id.Kind + "/" + id.Name}
}

// Load reads the record of the index id.
func Load(ctx context.Context, store driver.Store, id driver.IndexID) (r Record, _ error) {
	stored, err := store.Load(ctx, recordID(id), actor.Token{})
	if json.Unmarshal(stored.State.JSON, &r) != nil {
		r = Record{} // which leads to a scan
	}
	r.Version = stored.Version
	return r, err
}

// Save returns [driver.ErrStale] if another member has changed the record since it was loaded.
func (r *Record) Save(ctx context.Context, store driver.Store, id driver.IndexID) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	err = store.Save(ctx, &driver.Change{ID: recordID(id), Writer: rand.Uint64N(1 << 63),
		From: r.Version, Version: r.Version + 1, State: driver.Value{Type: 1, JSON: data}})
	if err == nil {
		r.Version++
	}
	return err
}

// UpdateHosts makes the hosts those with the given IDs, which include self, and reports whether r has changed. It starts the scan
// over if a host has left that may have had other keys, or if self is to scan and has another build.
func (r *Record) UpdateHosts(ids []string, self Host) (changed bool) {
	before := slices.Clone(r.Hosts)
	r.Hosts = slices.DeleteFunc(r.Hosts, func(h Host) bool { return !slices.Contains(ids, h.ID) })
	for _, h := range before {
		if left := !slices.Contains(ids, h.ID); left && (h.Suspect || h.Build != r.Build) {
			r.restartScan()
		}
	}

	for _, id := range ids {
		if r.hostIndex(id) < 0 {
			r.Hosts = append(r.Hosts, Host{ID: id})
		}
	}
	if i := r.hostIndex(self.ID); r.Hosts[i].Build == "" { // self registers, which moves it to the end
		self.Suspect = r.Hosts[i].Suspect
		r.Hosts = append(slices.Delete(r.Hosts, i, i+1), self)
	}

	if r.ScannerID() == self.ID && r.Build != self.Build {
		r.Build = self.Build
		r.restartScan()
		return true
	}
	return !slices.Equal(before, r.Hosts)
}

// MarkHostsSuspect records that a sample has found a wrong entry. Any of the current hosts may be the one with the other keys.
func (r *Record) MarkHostsSuspect() {
	for i := range r.Hosts {
		r.Hosts[i].Suspect = len(r.Hosts) > 1
	}
	r.restartScan()
}

func (r *Record) restartScan() { r.LastScanned, r.Done = "", false }

func (r *Record) hostIndex(id string) int {
	return slices.IndexFunc(r.Hosts, func(h Host) bool { return h.ID == id })
}

// ScannerID returns the ID of the host that has registered last. In an upgrade and in a rollback, it runs the code that will stay.
func (r *Record) ScannerID() string {
	for _, h := range slices.Backward(r.Hosts) {
		if h.Build != "" {
			return h.ID
		}
	}
	return ""
}

// HasMixedBuilds reports whether a host has another build than the scanner.
func (r *Record) HasMixedBuilds() bool {
	return slices.ContainsFunc(r.Hosts, func(h Host) bool { return h.Build != r.Build })
}
