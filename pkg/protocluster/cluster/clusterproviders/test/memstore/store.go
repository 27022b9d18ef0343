package memstore

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// ttl is the TTL of a join request. As in Consul, expiry can take up to twice as long.
const ttl = 15 * time.Second

// A Store is a linearizable in-memory store that holds the views of any number of
// clusters. [Store.For] returns the [cluster.ViewStore] for each node. Its methods are
// safe for concurrent use and take effect before they return.
type Store struct {
	mu      sync.Mutex
	count   uint64 // counts changes; the source of versions and revisions
	folders map[string]*folder
	nodes   []*node           // open stores, in the order they were opened
	faults  map[string]*fault // by node name; "" applies to all nodes
	changed chan struct{}     // closed on the next change
}

// A folder holds the data of one cluster.
type folder struct {
	data     []byte
	version  uint64
	revision uint64
	notices  map[string]*notice       // join requests by ID
	shown    map[*node]cluster.Member // members registered by Show
}

// A notice is a join request.
type notice struct {
	by   *node
	data []byte
}

// New returns an empty Store with no faults.
func New() *Store {
	return &Store{folders: map[string]*folder{}, faults: map[string]*fault{}, changed: make(chan struct{})}
}

// For returns the view store for one node. The name is arbitrary, and identifies the node
// in fault methods such as [Store.Stall].
func (s *Store) For(node string) cluster.ViewStore { return provider{s, node} }

// Record returns the named cluster's current record.
func (s *Store) Record(name string) cluster.Record {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.folder(name).record()
}

// Overwrite replaces a cluster's record directly, as an operator might. If data is nil,
// it deletes the record.
func (s *Store) Overwrite(name string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.put(s.folder(name), data)
}

// Restore rolls a cluster back to an earlier record, including its version and revision,
// as restoring a backup would. Later writes still get unused versions. Join requests are
// lost, and their nodes recreate them a few seconds later.
func (s *Store) Restore(name string, r cluster.Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.folder(name)
	clear(f.notices)
	f.data, f.version, f.revision = slices.Clone(r.Data), r.Version, r.Revision
	s.forgotten()
}

// Reset discards all data and restarts the version counter, so versions will repeat. Join
// requests are recreated as after [Store.Restore].
func (s *Store) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count = 0
	clear(s.folders)
	s.forgotten()
}

// forgotten schedules the nodes to recreate their lost join requests.
func (s *Store) forgotten() {
	s.notify()
	time.AfterFunc(ttl/3, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.settle()
	})
}

// Shown returns the named cluster's members that have called Show, sorted by ID.
func (s *Store) Shown(name string) []cluster.Member {
	s.mu.Lock()
	defer s.mu.Unlock()
	var members []cluster.Member
	for _, m := range s.folder(name).shown {
		members = append(members, m)
	}
	slices.SortFunc(members, func(a, b cluster.Member) int { return cmp.Compare(a.ID, b.ID) })
	return members
}

func (s *Store) folder(name string) *folder {
	f := s.folders[name]
	if f == nil {
		f = &folder{revision: s.count, notices: map[string]*notice{}, shown: map[*node]cluster.Member{}}
		s.folders[name] = f
	}
	return f
}

// put replaces a record.
func (s *Store) put(f *folder, data []byte) {
	s.touch(f)
	f.data, f.version = nil, 0
	if data != nil {
		f.data, f.version = append([]byte{}, data...), s.count
	}
}

// touch records a change to f. s.mu must be held.
func (s *Store) touch(f *folder) {
	s.count++
	f.revision = s.count
	s.notify()
}

func (s *Store) notify() {
	close(s.changed)
	s.changed = make(chan struct{})
}

func (f *folder) record() cluster.Record {
	r := cluster.Record{Data: slices.Clone(f.data), Version: f.version, Revision: f.revision}
	for _, n := range f.notices {
		r.Joiners = append(r.Joiners, slices.Clone(n.data))
	}
	return r
}
