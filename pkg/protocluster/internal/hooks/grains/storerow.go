package grains

import (
	"cmp"
	"context"
	"slices"
	"strings"
)

// StoresKey is the key of a []StoreRow in the props of a kind that has no state, but uses the stores of those rows, if any.
// All of its hosts must have the same ones.
type StoresKey struct{}

// A StoreRow is the row in which a store records its ID, and the clusters that use it.
type StoreRow interface {
	// MemoryID returns the ID of a store in this process's memory, which has no row. It returns "" for any other store.
	MemoryID() string
	// Update reads the row, calls change, and saves the result if it differs. It starts over after a concurrent write.
	Update(ctx context.Context, change func(*StoreRecord)) error
}

// A StoreRecord is the content of a [StoreRow]. Its JSON is part of the stored format.
type StoreRecord struct {
	ID     string                `json:"id"`     // random, and never empty
	Claims map[string]StoreClaim `json:"claims"` // by kind; never nil
}

// A StoreClaim names the cluster that keeps a kind in a store, and the member that has written it.
type StoreClaim struct {
	Cluster   string `json:"cluster"`
	ClusterID string `json:"clusterId,omitempty"` // empty if the provider has no view store
	Member    string `json:"member"`
	Address   string `json:"address"`

	Serial     string `json:"serial"`               // random, for each time that a member writes its claim
	Challenged bool   `json:"challenged,omitempty"` // a joining member waits for a new Serial
}

// MemoryPrefix begins the ID of a store in memory.
const MemoryPrefix = "memory:"

// StoreIDs has the IDs of each kind's stores, separated by spaces. A kind with state has one, and a kind with [StoresKey] has those of
// its rows, in order. A kind is absent if it uses no store, or if that is unknown.
type StoreIDs map[string]string

// Describe names the stores of kind. It has the same result for all stores in memory, because each process has to have its own.
func (s StoreIDs) Describe(kind string) string {
	var names []string
	for id := range strings.FieldsSeq(s[kind]) {
		if strings.HasPrefix(id, MemoryPrefix) {
			names = append(names, "a store in memory")
		} else {
			names = append(names, "the store "+id)
		}
	}
	slices.Sort(names)
	return cmp.Or(strings.Join(slices.Compact(names), " and "), "no store")
}

// Differ reports whether two kinds with state are known to have different stores.
func (s StoreIDs) Differ(a, b string) bool { return s[a] != "" && s[b] != "" && s[a] != s[b] }
