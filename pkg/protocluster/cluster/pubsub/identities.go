package pubsub

import (
	"iter"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
)

// pageBytes is the size at which a long list of subscribers continues in another message.
const pageBytes = 256 << 10

// identities is the set of virtual actors that subscribe to a topic.
type identities struct {
	all    map[subscriber]bool
	digest uint64 // the XOR of their hashes
}

func newIdentities() identities { return identities{all: make(map[subscriber]bool)} }

// set adds a subscriber, or removes it if on is false.
func (s *identities) set(to subscriber, on bool) {
	if s.all[to] == on {
		return
	}
	s.digest ^= to.hash()
	delete(s.all, to)
	if on {
		s.all[to] = true
	}
}

// changesIn returns the subscribers that m names, and whether it adds each.
func changesIn(m *clusterpb.IdentityChange) map[subscriber]bool {
	changes := make(map[subscriber]bool, len(m.GetAdded())+len(m.GetRemoved()))
	for on, listed := range map[bool][]*clusterpb.Subscriber{true: m.GetAdded(), false: m.GetRemoved()} {
		for _, to := range listed {
			changes[decodeSubscriber(to)] = on
		}
	}
	return changes
}

// pagesOf is the inverse of changesIn. It yields at least one page, and reports which is the last.
func pagesOf(changes map[subscriber]bool) iter.Seq2[*clusterpb.IdentityChange, bool] {
	return func(yield func(*clusterpb.IdentityChange, bool) bool) {
		page := new(clusterpb.IdentityChange)
		size := 0
		for to, on := range changes {
			if size >= pageBytes {
				if !yield(page, false) {
					return
				}
				page = new(clusterpb.IdentityChange)
				size = 0
			}
			size += len(to.kind) + len(to.id) + publicationCost
			addTo(page, to, on)
		}
		yield(page, true)
	}
}

func addTo(m *clusterpb.IdentityChange, to subscriber, on bool) {
	if on {
		m.Added = append(m.Added, to.encode())
	} else {
		m.Removed = append(m.Removed, to.encode())
	}
}
