package directory

import (
	"crypto/rand"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// A kind that deduplicates requests stores each reply under the request's idempotency key,
// which makes it safe to retry an unknown outcome. Older members ignore keys, so a caller
// relies on a key only if the host has confirmed that it deduplicates the kind.
//
// The host confirms this in its reply to a lookup. It bounces a direct request that has no
// key, which makes the caller perform a lookup first. Other kinds pay nothing.

// keyring generates idempotency keys, and records which members honor them.
type keyring struct {
	kinds  atomic.Pointer[[]keyedKind] // copy-on-write; nil until one is known
	prefix string                      // random; set before kinds
	last   atomic.Uint64

	mu sync.Mutex // held while replacing kinds
}

// A keyedKind is a kind that at least one member deduplicates.
type keyedKind struct {
	name  string
	hosts map[string]string // IDs of those members, by address
}

// kind returns the entry for the named kind, or nil. A cluster has few such kinds, so a
// linear search is faster than a map.
func (r *keyring) kind(name string) *keyedKind {
	if kinds := r.kinds.Load(); kinds != nil {
		for i := range *kinds {
			if k := &(*kinds)[i]; k.name == name {
				return k
			}
		}
	}
	return nil
}

// add records that the member of view at address deduplicates kind. If there is no such
// member, it records only the kind.
func (r *keyring) add(view *roster.View, kind, address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var kinds []keyedKind
	if before := r.kinds.Load(); before != nil {
		kinds = slices.DeleteFunc(slices.Clone(*before), func(k keyedKind) bool { return k.name == kind })
	} else {
		r.prefix = rand.Text()
	}
	hosts, known := map[string]string{}, r.kind(kind)
	for _, m := range view.Members {
		if m.Address == address || known != nil && known.hosts[m.Address] == m.ID {
			hosts[m.Address] = m.ID
		}
	}
	r.kinds.Store(new(append(kinds, keyedKind{kind, hosts})))
}

// Keyed reports whether any member is known to deduplicate kind.
func (d *Directory) Keyed(kind string) bool { return d.keys.kind(kind) != nil }

// Deduplicates reports whether the member at address is known to deduplicate kind.
func (d *Directory) Deduplicates(kind, address string) bool {
	k := d.keys.kind(kind)
	if k == nil {
		return false
	}
	if address == d.System.Address() {
		own := d.Table.Kinds[kind]
		return own != nil && own.Deduplicates
	}
	_, ok := d.Roster.View().Member(k.hosts[address]) // a member that restarts gets a new ID, and may run other code
	return ok
}

// A CallKey is the idempotency key of one call, across its attempts.
type CallKey struct {
	Unneeded bool // the call is safe to retry without a key, or its reply cannot be stored
	Honored  bool // the latest attempt had a key that its host honors

	generated string // empty until one is needed; no other call in the cluster has it
}

// WithKey returns the metadata for an attempt on pid, and sets key.Honored. The argument
// unknown reports whether an earlier attempt may have been executed.
func (d *Directory) WithKey(key *CallKey, kind string, pid *actor.PID, meta *actor.Meta, unknown bool) *actor.Meta {
	own := meta.Header[grains.Key] != ""
	key.Honored = d.Deduplicates(kind, pid.Address) && (own || !key.Unneeded && !fromLibrary(meta.Header))
	if !key.Honored || own {
		return meta
	}
	if key.generated == "" {
		key.generated = d.keys.prefix + strconv.FormatUint(d.keys.last.Add(1), 36)
	}
	header := map[string]string{grains.Key: key.generated, grains.Generated: grains.FirstAttempt}
	if unknown {
		header[grains.Generated] = grains.LaterAttempt
	}
	maps.Copy(header, meta.Header)
	return &actor.Meta{Header: header, Method: meta.Method}
}

// fromLibrary reports whether header belongs to one of the library's own calls, such as
// those that open streams. Their replies cannot be stored.
func fromLibrary(header map[string]string) bool {
	for key := range header {
		if strings.HasPrefix(key, "protocluster-") {
			return true
		}
	}
	return false
}

// MayGoDirect reports whether a call with the given header can skip the lookup. A call that
// has its own key, or may need a generated one, cannot until a lookup has shown that the
// owner honors keys. If the owner failed, the call could not be retried.
func (d *Directory) MayGoDirect(id identity, header map[string]string) bool {
	if header[grains.Key] == "" && !d.Keyed(id.Kind) {
		return true
	}
	owner, ok := d.Owners.Route(id)
	return ok && d.Deduplicates(id.Kind, owner.Address)
}
