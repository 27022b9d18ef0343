package journal

import (
	"math"
	"math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file packs a count of gaps, which are versions without an event, into the Writer field of each save.
//
// A version without an event is not necessarily a lost event, because a change that only
// stores a reply or a reminder also takes a version. To tell the two apart, a journal stamps
// Change.Writer. The stamp asserts how many versions have no event:
//
//	bits 36-62: hash of the version, plus the number of those since the snapshot
//	bits 24-35: the number of them in total, or unknownTotalGaps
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
	unknownTotalGaps = 1<<12 - 1
	// maxGaps is the most versions without an event that a stamp can assert since the snapshot. A
	// snapshot is due after half as many.
	maxGaps      = 255
	hashValues   = 1<<27 - 1 // number of values of the hash, which is never zero
	maxWideCount = 1<<31 - 1
	randomMask   = 1<<24 - 1
)

// The positions of a stamp's parts, as in the tables above.
const (
	randomWidth   = 24 // the other parts begin at this bit
	hashShift     = 36 // of a narrow stamp's hash
	wideGapsWidth = 8  // in a wide stamp, the event count follows this many bits of gaps
)

// goldenRatio is scaled to 64 bits. The top bits of a product with it are a good hash.
const goldenRatio = 0x9e3779b97f4a7c15

// unknownCount is an event count that no journal has.
const unknownCount = math.MaxUint64

// versionHash returns a nonzero 27-bit hash, so that small numbers are never stamps.
func versionHash(version uint64) uint64 { return max(1, version*goldenRatio>>(64-27)) }

// wideMask returns the 39 bits that mask a wide stamp.
func wideMask(version, random uint64) uint64 {
	return (version<<randomWidth | random) * goldenRatio >> (64 - 39)
}

func (t Tally) stamp(version uint64) uint64 {
	switch total := version - t.eventCount; {
	case t.eventCountKnown && total < unknownTotalGaps:
		return t.narrowStamp(version, total)
	case t.eventCountKnown && t.eventCount <= maxWideCount:
		return t.wideStamp(version)
	}
	return t.narrowStamp(version, unknownTotalGaps)
}

func (t Tally) narrowStamp(version, total uint64) uint64 {
	hashPlusGaps := (versionHash(version)-1+t.gapsSinceSnapshot)%hashValues + 1 // wraps around, skipping zero
	return hashPlusGaps<<hashShift | total<<randomWidth | rand.Uint64()&randomMask
}

// wideStamp returns a wide stamp that no release can mistake for a narrow one.
func (t Tally) wideStamp(version uint64) uint64 {
	for {
		random := rand.Uint64() & randomMask
		masked := (t.eventCount<<wideGapsWidth | t.gapsSinceSnapshot) ^ wideMask(version, random)
		writer := masked<<randomWidth | random
		if writer>>hashShift != 0 && narrowGaps(writer, version) > maxGaps {
			return writer
		}
	}
}

// narrowGaps returns the number of versions without an event since the snapshot, if writer is a narrow stamp.
func narrowGaps(writer, version uint64) uint64 {
	return (writer>>hashShift + hashValues - versionHash(version)) % hashValues
}

// readStamp reports whether r is stamped. It returns the event count or unknownCount, and the number of
// versions since the snapshot that have no event.
func readStamp(r driver.Record) (count, gaps uint64, stamped bool) {
	if r.Writer>>hashShift == 0 {
		return unknownCount, 0, false
	}

	mostGaps := min(maxGaps, r.Version-r.Taken)
	gaps = narrowGaps(r.Writer, r.Version)
	if isNarrow := gaps <= mostGaps; isNarrow {
		if total := r.Writer >> randomWidth & unknownTotalGaps; total != unknownTotalGaps {
			return r.Version - total, gaps, true
		}
		return unknownCount, gaps, true
	}

	wide := r.Writer>>randomWidth ^ wideMask(r.Version, r.Writer&randomMask)
	count, gaps = wide>>wideGapsWidth, wide&maxGaps
	tooManyForNarrow := count+unknownTotalGaps <= r.Version
	if gaps <= mostGaps && tooManyForNarrow {
		return count, gaps, true
	}
	return unknownCount, 0, false
}

// ErasedStamp returns the Change.Writer of a change that leads to version and leaves no events.
func ErasedStamp(version uint64) uint64 { return Tally{eventCountKnown: true}.stamp(version) }

// Stamped reports whether a journal has saved r.
func Stamped(r driver.Record) bool {
	_, _, stamped := readStamp(r)
	return stamped
}
