package codec

import (
	"maps"
	"reflect"
	"slices"
	"sort"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. UnaliasState changes such memory in place,
// where it would otherwise replace it with a copy, and so lose a continuation's changes. The zero value holds nothing.
type Borrowed struct {
	spans []memorySpan // of the state, when the last continuation was registered; sorted, and without overlaps
	// sharedBy has the memory to which several references lead, and the waiting message that has made them. They stay shared until it ends.
	sharedBy map[memorySpan]any
}

// Add records that message waits for a continuation. The other arguments are those of Unalias.
func (h *Borrowed) Add(message, v any, mapValues ...*any) {
	if h.sharedBy == nil {
		h.sharedBy = map[memorySpan]any{}
	}
	_ = withReferences(v, mapValues, func(references []reference) { // such a value can't be saved
		for span := range overlappingSpans(references) {
			if h.sharedBy[span] == nil {
				h.sharedBy[span] = message
			}
		}
		h.setSpans(references)
	})
}

// setSpans holds the memory of references, which are sorted by their start.
func (h *Borrowed) setSpans(references []reference) {
	h.spans = h.spans[:0]
	for _, r := range references {
		if last := len(h.spans) - 1; last >= 0 && r.start < h.spans[last].end {
			h.spans[last].end = max(h.spans[last].end, r.end)
		} else {
			h.spans = append(h.spans, r.memorySpan)
		}
	}
}

// Release records that message has ended.
func (h *Borrowed) Release(message any) {
	maps.DeleteFunc(h.sharedBy, func(_ memorySpan, sharer any) bool { return sharer == message })
}

// IsZero reports whether Add has never been called.
func (h *Borrowed) IsZero() bool { return h.sharedBy == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to memory that is held.
func (h *Borrowed) SharesMemoryWith(value any) (shares bool) {
	if len(h.spans) == 0 {
		return false
	}
	isHeld := func(r reference) bool { return h.overlaps(r.memorySpan) }
	_ = withReferences(&value, nil, func(references []reference) { shares = slices.ContainsFunc(references[1:], isHeld) }) // as in Add
	return shares
}

// includes reports whether the pointer, slice or map v leads to memory that is held.
func (h *Borrowed) includes(v reflect.Value) bool {
	start := spanOf(v).start
	return h.overlaps(memorySpan{start, start + 1})
}

func (h *Borrowed) overlaps(s memorySpan) bool {
	i := sort.Search(len(h.spans), func(i int) bool { return h.spans[i].end > s.start })
	return i < len(h.spans) && h.spans[i].start < s.end
}
