// Package agreement has the stored record through which the members agree on repairing an index.
//
// Hosts may compute different keys, because their code or settings differ. A scan rewrites all entries, and one host, the scanner,
// runs it. A sample is the spot check of the entries that each Host makes when it starts.
package agreement

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/storerow"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A Record says which members write the entries of an index, and how far its scan has come.
//
// Invariant: if Done is set, the scanner has rewritten every entry since the hosts last changed.
type Record struct {
	LastScanned string `json:"scanned,omitempty"` // the last identity of an unfinished scan
	Done        bool   `json:"done,omitempty"`
	Hosts       []Host `json:"hosts"` // in the order in which they registered

	Version uint64 `json:"-"` // of the stored record
}

// A Host is a member that hosts the index's kind.
type Host struct {
	ID string `json:"id"`
	// Registered is empty until the member registers. One without the index never does. Release v0.17.0 stores a checksum here.
	Registered string `json:"build,omitempty"`
	// Unverified is set if it was there when a sample found a wrong entry, until its own sample agrees with a finished scan.
	Unverified bool `json:"suspect,omitempty"`
}

func recordID(id driver.IndexID) cluster.Identity {
	return cluster.Identity{Kind: storeclient.IndexRecordKind, Identity: id.Kind + "/" + id.Name}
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
	err = storerow.Save(ctx, store, recordID(id), r.Version, data)
	if err == nil {
		r.Version++
	}
	return err
}

// UpdateHosts makes the hosts those with the given IDs, which include self, and reports whether r has changed. If so, it starts the
// scan over, because a host that has joined or left may have other keys.
func (r *Record) UpdateHosts(ids []string, self string) (changed bool) {
	before := slices.Clone(r.Hosts)
	r.Hosts = slices.DeleteFunc(r.Hosts, func(h Host) bool { return !slices.Contains(ids, h.ID) })
	for _, id := range ids {
		if r.hostIndex(id) < 0 {
			r.Hosts = append(r.Hosts, Host{ID: id})
		}
	}
	if i := r.hostIndex(self); r.Hosts[i].Registered == "" { // self registers, which moves it to the end
		r.Hosts = append(slices.Delete(r.Hosts, i, i+1), Host{ID: self, Registered: "yes"})
	}

	if slices.Equal(before, r.Hosts) {
		return false
	}
	r.restartScan()
	return true
}

// MarkHostsUnverified records that a sample has found a wrong entry. Any registered host may be the one with the other keys.
func (r *Record) MarkHostsUnverified() {
	for i, h := range r.Hosts {
		r.Hosts[i].Unverified = h.Registered != ""
	}
	r.restartScan()
}

// IsUnverified reports whether the host with the given ID, which must be one of r.Hosts, is unverified.
func (r *Record) IsUnverified(id string) bool { return r.Hosts[r.hostIndex(id)].Unverified }

// MarkVerified records that the sample of the host with the given ID agrees with the finished scan.
func (r *Record) MarkVerified(id string) { r.Hosts[r.hostIndex(id)].Unverified = false }

// Repaired reports whether the scan is done, and every host agrees with it.
func (r *Record) Repaired() bool {
	return r.Done && !slices.ContainsFunc(r.Hosts, func(h Host) bool { return h.Unverified })
}

func (r *Record) restartScan() { r.LastScanned, r.Done = "", false }

func (r *Record) hostIndex(id string) int {
	return slices.IndexFunc(r.Hosts, func(h Host) bool { return h.ID == id })
}

// ScannerID returns the ID of the host that has registered last. In an upgrade and in a rollback, it runs the code that will stay.
func (r *Record) ScannerID() string {
	for _, h := range slices.Backward(r.Hosts) {
		if h.Registered != "" {
			return h.ID
		}
	}
	return ""
}
