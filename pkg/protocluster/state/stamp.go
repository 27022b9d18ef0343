package state

import (
	"math"
	"math/rand/v2"
)

// A version without an event is not necessarily a lost event, because a change that only
// stores a reply or a reminder also takes a version. To tell the two apart, a journal stamps
// Change.Writer. The stamp asserts how many versions have no event:
//
//	bits 36-62: hash of the version, plus the number of those since the snapshot
//	bits 24-35: the number of them in total, or unknownGaps
//	bits  0-23: random
//
// Writer is the right place because every save overwrites it. A member running an earlier
// release removes the stamp when it saves, and so does an administrator who increments the
// version. Neither can leave a false assertion behind. Releases up to 3ce47758 recognize a stamp only
// if every version since the snapshot has an event.
const (
	unknownGaps = 1<<12 - 1
	// maxGaps is the most versions without an event that a stamp can assert since the snapshot. A
	// snapshot is due after half as many.
	maxGaps = 255
	hashes  = 1<<27 - 1 // number of values of the hash, which is never zero
)

// unknownCount is an event count that no journal has.
const unknownCount = math.MaxUint64

// versionHash returns a nonzero 27-bit hash, so that small numbers are never stamps.
func versionHash(version uint64) uint64 { return max(1, version*0x9e3779b97f4a7c15>>37) }

func (t tally) stamp(version uint64) uint64 {
	total := uint64(unknownGaps)
	if t.counted {
		total = min(version-t.count, unknownGaps)
	}
	return ((versionHash(version)-1+t.gaps)%hashes+1)<<36 | total<<24 | rand.Uint64N(1<<24)
}

// readStamp reports whether r is stamped. It returns the event count or unknownCount, and the number of
// versions since the snapshot that have no event.
func readStamp(r Record) (count, gaps uint64, stamped bool) {
	gaps = (r.Writer>>36 + hashes - versionHash(r.Version)) % hashes
	if r.Writer>>36 == 0 || gaps > min(maxGaps, r.Version-r.Taken) {
		return unknownCount, 0, false
	}
	if total := r.Writer >> 24 & unknownGaps; total != unknownGaps {
		return r.Version - total, gaps, true
	}
	return unknownCount, gaps, true
}
