package journal

import (
	"math"
	"math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A version without an event is not necessarily a lost event, because a change that only
// stores a reply or a reminder also takes a version. To tell the two apart, a journal stamps
// Change.Writer. The stamp asserts how many versions have no event:
//
//	bits 36-62: hash of the version, plus the number of those since the snapshot
//	bits 24-35: the number of them in total, or unknownGaps
//	bits  0-23: random
//
// Once the total no longer fits, the stamp takes a wide form, which releases up to v0.4.0 see as no stamp. Its bits
// 24-62 are masked with a hash of the version and the random bits:
//
//	bits 32-62: the number of events
//	bits 24-31: the number of versions without an event since the snapshot
//	bits  0-23: random
//
// The stamp is kept in Writer because every save overwrites it. A member running an earlier release removes the stamp
// when it saves, and so does an administrator who increments the version. Neither can leave a false assertion behind.
// Releases up to v0.3.0 recognize a stamp only if every version since the snapshot has an event.
const (
	unknownGaps = 1<<12 - 1
	// maxGaps is the most versions without an event that a stamp can assert since the snapshot. A
	// snapshot is due after half as many.
	maxGaps      = 255
	hashes       = 1<<27 - 1 // number of values of the hash, which is never zero
	maxWideCount = 1<<31 - 1
	randomBits   = 1<<24 - 1
)

// unknownCount is an event count that no journal has.
const unknownCount = math.MaxUint64

// versionHash returns a nonzero 27-bit hash, so that small numbers are never stamps.
func versionHash(version uint64) uint64 { return max(1, version*0x9e3779b97f4a7c15>>37) }

// wideMask returns the 39 bits that mask a wide stamp.
func wideMask(version, random uint64) uint64 {
	return (version<<24 | random) * 0x9e3779b97f4a7c15 >> 25
}

func (t Tally) stamp(version uint64) uint64 {
	switch total := version - t.count; {
	case t.counted && total < unknownGaps:
		return t.narrowStamp(version, total)
	case t.counted && t.count <= maxWideCount:
		return t.wideStamp(version)
	}
	return t.narrowStamp(version, unknownGaps)
}

func (t Tally) narrowStamp(version, total uint64) uint64 {
	return ((versionHash(version)-1+t.gaps)%hashes+1)<<36 | total<<24 | rand.Uint64()&randomBits
}

// wideStamp returns a wide stamp that no release can mistake for a narrow one.
func (t Tally) wideStamp(version uint64) uint64 {
	for {
		random := rand.Uint64() & randomBits
		writer := ((t.count<<8|t.gaps)^wideMask(version, random))<<24 | random
		if writer>>36 != 0 && narrowGaps(writer, version) > maxGaps {
			return writer
		}
	}
}

// narrowGaps returns the number of versions without an event since the snapshot, if writer is a narrow stamp.
func narrowGaps(writer, version uint64) uint64 {
	return (writer>>36 + hashes - versionHash(version)) % hashes
}

// readStamp reports whether r is stamped. It returns the event count or unknownCount, and the number of
// versions since the snapshot that have no event.
func readStamp(r driver.Record) (count, gaps uint64, stamped bool) {
	if r.Writer>>36 == 0 {
		return unknownCount, 0, false
	}

	mostGaps := min(maxGaps, r.Version-r.Taken)
	gaps = narrowGaps(r.Writer, r.Version)
	if gaps <= mostGaps {
		if total := r.Writer >> 24 & unknownGaps; total != unknownGaps {
			return r.Version - total, gaps, true
		}
		return unknownCount, gaps, true
	}

	wide := r.Writer>>24 ^ wideMask(r.Version, r.Writer&randomBits)
	count, gaps = wide>>8, wide&maxGaps
	if gaps <= mostGaps && count+unknownGaps <= r.Version {
		return count, gaps, true
	}
	return unknownCount, 0, false
}

// ErasedStamp returns the Change.Writer of a change that leads to version and leaves no events.
func ErasedStamp(version uint64) uint64 { return Tally{counted: true}.stamp(version) }

// Stamped reports whether a journal has saved r.
func Stamped(r driver.Record) bool {
	_, _, stamped := readStamp(r)
	return stamped
}
