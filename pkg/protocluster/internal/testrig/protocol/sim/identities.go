package sim

import (
	"iter"
	"math/bits"
)

// identities is a set of identities, which are integers below maxIdentities. The zero value is empty.
type identities uint32

const maxIdentities = 32

func (s identities) has(k int) bool                    { return s&(1<<k) != 0 }
func (s identities) empty() bool                       { return s == 0 }
func (s identities) with(k int) identities             { return s | 1<<k }
func (s identities) without(k int) identities          { return s &^ (1 << k) }
func (s identities) minus(other identities) identities { return s &^ other }

// all yields the identities in increasing order.
func (s identities) all() iter.Seq[int] {
	return func(yield func(int) bool) {
		for rest := s; !rest.empty(); {
			lowest := bits.TrailingZeros32(uint32(rest))
			if !yield(lowest) {
				return
			}
			rest = rest.without(lowest)
		}
	}
}
