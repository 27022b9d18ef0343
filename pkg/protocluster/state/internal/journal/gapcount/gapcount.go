// Package gapcount packs a count of gaps, which are versions without an event, into the Writer field of each save of a journal.
package gapcount

import (
	"math"
	"math/rand/v2"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A version without an event is not necessarily a lost event, because a change that only
// stores a reply or a reminder also takes a version. To tell the two apart, a journal writes
// a gap count into Change.Writer. The gap count asserts how many versions have no event:
//
//	bits 36-62: hash of the version, plus the number of those since the snapshot
//	bits 24-35: the number of them in total, or unknownTotalGaps
//	bits  0-23: random
//
// Once the total no longer fits, the gap count takes a wide form, which releases up to v0.4.0 see as no gap count. Its bits
// 24-62 are masked with a hash of the version and the random bits:
//
//	bits 32-62: the number of events
//	bits 24-31: the number of versions without an event since the snapshot
//	bits  0-23: random
//
// The gap count is kept in Writer because every save overwrites it. A member running an earlier release removes the gap count
// when it saves, and so does an administrator who increments the version. Neither can leave a false assertion behind.
// Releases up to v0.3.0 recognize a gap count only if every version since the snapshot has an event.
const (
	unknownTotalGaps = 1<<12 - 1
	// MaxGaps is the most versions without an event that a gap count can assert since the snapshot. A
	// snapshot is due after half as many.
	MaxGaps      = 255
	hashValues   = 1<<27 - 1 // number of values of the hash, which is never zero
	maxWideCount = 1<<31 - 1
	randomMask   = 1<<24 - 1
)

// The positions of a gap count's parts, as in the tables above.
const (
	randomWidth   = 24 // the other parts begin at this bit
	hashShift     = 36 // of a narrow gap count's hash
	wideGapsWidth = 8  // in a wide gap count, the event count follows this many bits of gaps
)

// goldenRatio is scaled to 64 bits. The top bits of a product with it are a good hash.
const goldenRatio = 0x9e3779b97f4a7c15

// UnknownCount is an event count that no journal has.
const UnknownCount = math.MaxUint64

// versionHash returns a nonzero 27-bit hash, so that small numbers are never gap counts.
func versionHash(version uint64) uint64 { return max(1, version*goldenRatio>>(64-27)) }

// wideMask returns the 39 bits that mask a wide gap count.
func wideMask(version, random uint64) uint64 {
	return (version<<randomWidth | random) * goldenRatio >> (64 - 39)
}

// A Count is what a save asserts about its journal. The zero value is that of a journal without events.
type Count struct {
	Events uint64 // the number of events, or UnknownCount
	Gaps   uint64 // the number of versions since the snapshot that have no event; at most MaxGaps
}

// Writer returns the Change.Writer of a change that leads to version.
func (s Count) Writer(version uint64) uint64 {
	switch total := version - s.Events; {
	case s.Events != UnknownCount && total < unknownTotalGaps:
		return s.narrow(version, total)
	case s.Events <= maxWideCount:
		return s.wide(version)
	}
	return s.narrow(version, unknownTotalGaps)
}

func (s Count) narrow(version, total uint64) uint64 {
	hashPlusGaps := (versionHash(version)-1+s.Gaps)%hashValues + 1 // wraps around, skipping zero
	return hashPlusGaps<<hashShift | total<<randomWidth | rand.Uint64()&randomMask
}

// wide returns a wide gap count that no release can mistake for a narrow one.
func (s Count) wide(version uint64) uint64 {
	for {
		random := rand.Uint64() & randomMask
		masked := (s.Events<<wideGapsWidth | s.Gaps) ^ wideMask(version, random)
		writer := masked<<randomWidth | random
		if writer>>hashShift != 0 && narrowGaps(writer, version) > MaxGaps {
			return writer
		}
	}
}

// narrowGaps returns the number of versions without an event since the snapshot, if writer is a narrow gap count.
func narrowGaps(writer, version uint64) uint64 {
	return (writer>>hashShift + hashValues - versionHash(version)) % hashValues
}

// Read returns the gap count of r, and reports whether it has one, as it does if a journal has saved it.
func Read(r driver.Record) (s Count, counted bool) {
	if r.Writer>>hashShift == 0 {
		return Count{Events: UnknownCount}, false
	}

	mostGaps := min(MaxGaps, r.Version-r.Taken)
	gaps := narrowGaps(r.Writer, r.Version)
	if isNarrow := gaps <= mostGaps; isNarrow {
		if total := r.Writer >> randomWidth & unknownTotalGaps; total != unknownTotalGaps {
			return Count{Events: r.Version - total, Gaps: gaps}, true
		}
		return Count{Events: UnknownCount, Gaps: gaps}, true
	}

	wide := r.Writer>>randomWidth ^ wideMask(r.Version, r.Writer&randomMask)
	count, gaps := wide>>wideGapsWidth, wide&MaxGaps
	tooManyForNarrow := count+unknownTotalGaps <= r.Version
	if gaps <= mostGaps && tooManyForNarrow {
		return Count{Events: count, Gaps: gaps}, true
	}
	return Count{Events: UnknownCount}, false
}
