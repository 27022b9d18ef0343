package cluster

import (
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/grains"
)

// A kind that deduplicates requests stores each reply under the request's idempotency key,
// which makes it safe to retry an unknown outcome. Older members ignore keys, so a caller
// relies on a key only if the host has confirmed that it deduplicates the kind.
//
// The host confirms this in its reply to a lookup. It bounces a direct request that has no
// key, which makes the caller perform a lookup first. Other kinds pay nothing.

// WithIdempotencyKey identifies a request, so that repeating it has no further effect and
// returns the first reply. The key must be nonempty UTF-8, and unique among the requests to
// one identity. Using it for a different request fails with [ErrKeyReused].
//
// The kind must use state.Deduplicate; other kinds and one-way messages ignore the key.
// Such a kind gets a generated key by default, which covers the retries within one call.
// Supply your own key to cover repeated calls too.
func WithIdempotencyKey(key string) CallOption { return WithHeader(grains.Key, key) }

// ErrKeyReused is the reply to a request whose idempotency key was already used for a
// different request. The handler did not run.
var ErrKeyReused = grains.ErrKeyReused

var (
	errInvalidKey = fmt.Errorf("cluster: the idempotency key is empty or not valid UTF-8: %w", actor.ErrPermanent)
	errIgnoresKey = fmt.Errorf("cluster: the new host does not deduplicate requests to this kind: %w", actor.ErrNotDelivered)
)

// checkKey returns an error if call has an invalid idempotency key.
func checkKey(call *Call) error {
	if key, ok := call.headers()[grains.Key]; ok && (key == "" || !utf8.ValidString(key)) {
		return errInvalidKey
	}
	return nil
}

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
func (r *keyring) add(view *View, kind, address string) {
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

// generate returns a key that no other call in the cluster has.
func (r *keyring) generate() string { return r.prefix + strconv.FormatUint(r.last.Add(1), 36) }

// deduplicates reports whether the member at address is known to deduplicate kind.
func (n *node) deduplicates(kind, address string) bool {
	k := n.keys.kind(kind)
	if k == nil {
		return false
	}
	if address == n.system.Address() {
		own := n.activations.kinds[kind]
		return own != nil && own.deduplicates
	}
	_, ok := n.View().Member(k.hosts[address]) // a member that restarts gets a new ID, and may run other code
	return ok
}

// withKey returns the metadata for an attempt on pid, and sets d.deduplicated. It returns an
// error if the attempt could execute the request a second time.
func (d *delivery) withKey(pid *actor.PID, meta *actor.Meta) (*actor.Meta, error) {
	own := d.call.Header(grains.Key) != ""
	d.deduplicated = d.deduplicates(d.id.Kind, pid.Address) && (own || d.needsKey())
	switch {
	case !d.deduplicated && d.failed.unknown && !d.call.Idempotent:
		return nil, errIgnoresKey
	case !d.deduplicated || own:
		return meta, nil
	case d.key == "":
		d.key = d.keys.generate()
	}
	header := map[string]string{grains.Key: d.key, grains.Generated: grains.FirstAttempt}
	if d.failed.unknown {
		header[grains.Generated] = grains.LaterAttempt
	}
	maps.Copy(header, meta.Header)
	return &actor.Meta{Header: header, Method: meta.Method}, nil
}

// needsKey reports whether the call should get a generated key. An idempotent call is safe
// to retry without one, and the library's own calls, such as those that open streams, have
// replies that cannot be stored.
func (d *delivery) needsKey() bool {
	for key := range d.call.headers() {
		if strings.HasPrefix(key, "protocluster-") {
			return false
		}
	}
	return !d.call.Idempotent && !skipsOutgoing(d.call.Message)
}

// mayGoDirect reports whether the call can skip the lookup. A call with its own key cannot,
// until a lookup has shown that the owner honors the key.
func (d *delivery) mayGoDirect() bool {
	if d.call.Header(grains.Key) == "" {
		return true
	}
	owner := d.node.direct(d.id)
	return owner != nil && d.deduplicates(d.id.Kind, owner.Address)
}

// hasKey reports whether e has an idempotency key.
func hasKey(e actor.Envelope) bool { return e.Meta != nil && e.Meta.Header[grains.Key] != "" }
