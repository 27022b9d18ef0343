package codec

import (
	"reflect"
	"slices"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. In the zero value, nothing is borrowed.
//
// Borrowed memory is not replaced with a copy, which would lose a continuation's changes. Several references to it therefore stay
// shared, because nothing shows from which of them a continuation has its pointer. What lies behind a type's own marshaler is not covered.
//
// A waiting message borrows the state as it was during the message's latest step, and the open map values that it has used. So that
// a thousand such messages don't need a thousand lists of the state's memory, Borrowed keeps the latest list, and what has left it.
type Borrowed struct {
	turn      int               // counts the calls of Add
	borrowers map[any]*borrower // by waiting message

	ofState memory // of the state in the latest turn
	since   []int  // for each part of ofState, the turn since which it has been in the state

	used, removed memory // the unions of the borrowers' fields
}

// A borrower is a message that waits for a continuation.
type borrower struct {
	turn    int       // of its latest Add
	used    memory    // of the values of each state.Map that it has used
	removed []removal // each is listed by only one of the borrowers that may hold it
}

// A removal is memory that has left the state. A continuation may still hold it, and another call may put it back.
type removal struct {
	reference

	firstTurn int // the first in which the state had it
	lastTurn  int // the first in which it was missing, because that turn's message may have taken it out
}

// Add records that message waits for a continuation. It may hold any part of the state v, and the map values that its latest step has
// used. Of the other values in memory, it may hold only those that it has held before, or that have come from the state.
func (b *Borrowed) Add(message, v any, usedValues, otherValues []*any) {
	var used []reference
	for _, value := range usedValues {
		used = append(used, referencesIn(*value)...)
	}
	if earlier := b.borrowers[message]; earlier != nil {
		for _, value := range otherValues {
			references := referencesIn(*value)
			if earlier.used.overlapsAny(references) || b.ofState.overlapsAny(references) || b.removed.overlapsAny(references) {
				used = append(used, references...)
			}
		}
	}

	if b.IsZero() {
		b.borrowers = map[any]*borrower{}
	}
	b.remove(message)
	b.turn++
	b.borrowers[message] = &borrower{turn: b.turn, used: memoryOf(used)}
	_ = withReferences(v, nil, func(references []reference) { b.setState(memoryOf(references)) }) // fails only if v can't be saved
	b.updateUnions()
}

// Release records that message has ended.
func (b *Borrowed) Release(message any) {
	if b.borrowers[message] != nil {
		b.remove(message)
		b.updateUnions()
	}
}

func (b *Borrowed) remove(message any) {
	ended := b.borrowers[message]
	if ended == nil {
		return
	}
	delete(b.borrowers, message)
	for _, r := range ended.removed {
		b.assign(r)
	}
}

// setState replaces ofState at the beginning of a turn.
func (b *Borrowed) setState(current memory) {
	for i, r := range b.ofState {
		if !current.contains(r.memorySpan) {
			b.assign(removal{r, b.since[i], b.turn})
		}
	}

	since := make([]int, len(current))
	for i, r := range current {
		since[i] = b.turn
		if b.ofState.overlaps(r.memorySpan) {
			since[i] = b.since[b.ofState.firstEndingAfter(r.start)]
		}
	}
	b.ofState, b.since = current, since
}

// assign gives r to the latest borrower that may hold it, which is likely to wait the longest. If there is none, r is forgotten.
func (b *Borrowed) assign(r removal) {
	var latest *borrower
	for _, candidate := range b.borrowers {
		mayHold := r.firstTurn <= candidate.turn && candidate.turn <= r.lastTurn
		if mayHold && (latest == nil || candidate.turn > latest.turn) {
			latest = candidate
		}
	}
	if latest != nil {
		latest.removed = append(latest.removed, r)
	}
}

func (b *Borrowed) updateUnions() {
	var used, removed []reference
	for _, each := range b.borrowers {
		used = append(used, each.used...)
		for _, r := range each.removed {
			removed = append(removed, r.reference)
		}
	}
	b.used, b.removed = memoryOf(used), memoryOf(removed)
}

// IsZero reports whether Add has never been called.
func (b *Borrowed) IsZero() bool { return b.borrowers == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to borrowed memory.
func (b *Borrowed) SharesMemoryWith(value any) bool {
	if b.IsZero() {
		return false
	}
	return slices.ContainsFunc(referencesIn(value), func(r reference) bool { return b.overlaps(r.memorySpan) })
}

// CopyTheRest replaces those parts of a map's value that are not borrowed with copies. A call that has ended may have put them there.
// It skips a value with an index into itself, which the copies would leave behind, and the parts that have their own marshalers.
func (b *Borrowed) CopyTheRest(value *any) {
	hasIndex := len(typesBehindUnstoredFields(reflect.TypeOf(*value))) > 0
	if !hasIndex && b.SharesMemoryWith(*value) {
		r := rewriter{borrowed: b, keepsOnlyBorrowed: true, rewrittenInPlace: map[reflect.Type]bool{reflect.TypeOf(*value).Elem(): true}}
		r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
	}
}

// overlaps reports whether any of the memory of span is borrowed.
func (b *Borrowed) overlaps(span memorySpan) bool {
	return b.ofState.overlaps(span) || b.used.overlaps(span) || b.removed.overlaps(span)
}

// contains reports whether all of it is, within one part.
func (b *Borrowed) contains(span memorySpan) bool {
	return b.ofState.contains(span) || b.used.contains(span) || b.removed.contains(span)
}

// referencesIn returns the pointer value and the references in what it points to, or nil if that can't be saved.
func referencesIn(value any) (found []reference) {
	_ = withReferences(&value, nil, func(references []reference) { found = slices.Clone(references[1:]) })
	return found
}
