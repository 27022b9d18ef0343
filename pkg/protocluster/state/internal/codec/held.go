package codec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
)

// Held describes the memory of a state that pending continuations may have pointers to. UnaliasState changes such memory in place, where
// it would otherwise replace it with a copy, and so lose a continuation's changes. The zero value holds nothing.
type Held struct {
	references []reference // of the state, when the last continuation was registered; sorted by their start
	// sharedBy has the memory to which several references lead, and the waiting message that has made them. They stay shared until it ends.
	sharedBy map[memorySpan]any
}

// Add records that message waits for a continuation. The other arguments are those of Unalias.
func (h *Held) Add(message, v any, mapValues ...*any) {
	if h.sharedBy == nil {
		h.sharedBy = map[memorySpan]any{}
	}
	_ = withReferences(v, mapValues, func(references []reference) { // such a value can't be saved
		h.references = append(h.references[:0], references...)
	})

	for span := range overlappingSpans(h.references) {
		if h.sharedBy[span] == nil {
			h.sharedBy[span] = message
		}
	}
}

// Release records that message has ended.
func (h *Held) Release(message any) {
	maps.DeleteFunc(h.sharedBy, func(_ memorySpan, sharer any) bool { return sharer == message })
}

// IsZero reports whether Add has never been called.
func (h *Held) IsZero() bool { return h.sharedBy == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to where a held reference does.
func (h *Held) SharesMemoryWith(value any) (shares bool) {
	if len(h.references) == 0 {
		return false
	}
	isHeld := func(r reference) bool {
		_, found := slices.BinarySearchFunc(h.references, r, func(a, b reference) int { return cmp.Compare(a.start, b.start) })
		return found
	}
	_ = withReferences(&value, nil, func(references []reference) { shares = slices.ContainsFunc(references[1:], isHeld) }) // as in Add
	return shares
}

// includes reports whether the pointer, slice or map v leads to memory that is held.
func (h *Held) includes(v reflect.Value) bool {
	start := spanOf(v).start
	return slices.ContainsFunc(h.references, func(r reference) bool { return r.start <= start && start < r.end })
}
