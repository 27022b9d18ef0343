package codec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sort"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. UnaliasState changes such memory in place,
// where it would otherwise replace it with a copy, and so lose a continuation's changes. The zero value holds nothing.
type Borrowed struct {
	ofState memory         // of the state when the last continuation was registered, and of the map values that have come from there
	usedBy  map[any]memory // of the other values of each state.Map, by the waiting message that has used them
	used    memory         // the union of usedBy
	// sharedBy has the memory to which several references lead, and the waiting message that has made them. They stay shared until it ends.
	sharedBy map[memorySpan]any
	// owners has the path of the reference that led to each part of that memory first. It keeps the part if another gets it too.
	owners map[memorySpan]pathHash
}

// Add records that message waits for a continuation. It may hold any part of the state v, and the map values that its latest step has
// used. Of the other values in memory, it may hold only those that it has held before.
func (h *Borrowed) Add(message, v any, usedValues, otherValues []*any) {
	if h.IsZero() {
		h.sharedBy, h.usedBy = map[memorySpan]any{}, map[any]memory{}
	}

	var fromState []*any
	var used []reference
	for i, value := range slices.Concat(usedValues, otherValues) {
		switch references := referencesIn(*value); {
		case h.ofState.overlapsAny(references):
			fromState = append(fromState, value)
		case i < len(usedValues), h.usedBy[message].overlapsAny(references):
			used = append(used, references...)
		}
	}

	_ = withReferences(v, fromState, func(references []reference) { // such a value can't be saved
		for span := range overlappingSpans(append(slices.Clip(references), used...)) {
			if h.sharedBy[span] == nil {
				h.sharedBy[span] = message
			}
		}
		h.ofState = memoryOf(references)
	})
	h.setUsed(message, memoryOf(used))
}

// Release records that message has ended.
func (h *Borrowed) Release(message any) {
	maps.DeleteFunc(h.sharedBy, func(_ memorySpan, sharer any) bool { return sharer == message })
	h.setUsed(message, nil)
}

func (h *Borrowed) setUsed(message any, m memory) {
	delete(h.usedBy, message)
	if len(m) > 0 {
		h.usedBy[message] = m
	}
	h.used = memoryOf(slices.Concat(slices.Collect(maps.Values(h.usedBy))...))
}

// FindOwners records which reference owns each part of the memory that is held. Call it after a step, with the arguments of Unalias.
//
// It skips a state with an index into itself, whose collections must keep their elements; see reference.
func (h *Borrowed) FindOwners(v any, mapValues []*any) {
	root := reflect.ValueOf(v).Elem()
	if len(typesBehindUnstoredFields(root.Type())) > 0 {
		return
	}

	before := h.owners
	h.owners = make(map[memorySpan]pathHash, len(before))
	r := rewriter{held: h, onHeld: func(span memorySpan, path pathHash) {
		if owner, isShared := h.owners[span]; !isShared || path == before[span] {
			h.owners[span] = path
		} else if owner != before[span] {
			h.owners[span] = 0 // both references are new
		}
	}}
	_ = withReferences(v, mapValues, func([]reference) { // only if there is no cycle
		for _, value := range mapValues {
			r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
		}
		r.setInPlace(root, inRoot)
	})
}

// IsZero reports whether Add has never been called.
func (h *Borrowed) IsZero() bool { return h.sharedBy == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to memory that is held.
func (h *Borrowed) SharesMemoryWith(value any) bool {
	if h.IsZero() {
		return false
	}
	references := referencesIn(value)
	return h.ofState.overlapsAny(references) || h.used.overlapsAny(references)
}

// CopyTheRest replaces the parts of a held map value that are not held with copies. A call that has ended may have put them there.
func (h *Borrowed) CopyTheRest(value *any) {
	if h.SharesMemoryWith(*value) {
		r := rewriter{held: h, keepsOnlyHeld: true, rewrittenInPlace: map[reflect.Type]bool{reflect.TypeOf(*value).Elem(): true}}
		r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
	}
}

// includes reports whether the pointer, slice or map v leads to memory that is held.
func (h *Borrowed) includes(v reflect.Value) bool {
	start := spanOf(v).start
	first := reference{memorySpan: memorySpan{start, start + 1}}
	return h.ofState.overlaps(first) || h.used.overlaps(first)
}

// referencesIn returns the pointer value and the references in what it points to, or nil if that can't be saved.
func referencesIn(value any) (found []reference) {
	_ = withReferences(&value, nil, func(references []reference) { found = slices.Clone(references[1:]) })
	return found
}

// A memory is a set of addresses. Its references are sorted, and don't overlap.
type memory []reference

// memoryOf returns the memory that references lead to. It sorts them.
func memoryOf(references []reference) (m memory) {
	slices.SortFunc(references, func(a, b reference) int { return cmp.Compare(a.start, b.start) })
	for _, r := range references {
		if last := len(m) - 1; last >= 0 && r.start < m[last].end {
			m[last].end = max(m[last].end, r.end)
		} else {
			m = append(m, r)
		}
	}
	return m
}

func (m memory) overlaps(r reference) bool {
	i := sort.Search(len(m), func(i int) bool { return m[i].end > r.start })
	return i < len(m) && m[i].start < r.end
}

func (m memory) overlapsAny(references []reference) bool {
	return slices.ContainsFunc(references, m.overlaps)
}
