package codec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sort"
	"weak"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. In the zero value, nothing is borrowed.
//
// Borrowed memory is not replaced with a copy, which would lose a continuation's changes. Several references to it therefore stay
// shared, because nothing shows from which of them a continuation has its pointer. What lies behind a type's own marshaler is not covered.
type Borrowed struct {
	ofState memory         // of the state when the last continuation was registered
	usedBy  map[any]memory // of the values of each state.Map, by the waiting message that has used them

	// removed has the memory that was in an earlier ofState. A continuation may still hold it, and another call may put it back.
	// The pointers are weak, so that a grain in which some call is always waiting doesn't keep all that it has ever removed.
	removed map[memorySpan]weak.Pointer[byte]

	outsideState memory // the union of usedBy and removed, as of the last Add or Release
}

// Add records that message waits for a continuation. It may hold any part of the state v, and the map values that its latest step has
// used. Of the other values in memory, it may hold only those that it has held before.
func (b *Borrowed) Add(message, v any, usedValues, otherValues []*any) {
	if b.IsZero() {
		b.usedBy = map[any]memory{}
		b.removed = map[memorySpan]weak.Pointer[byte]{}
	}

	before := b.ofState
	_ = withReferences(v, nil, func(references []reference) { b.ofState = memoryOf(references) }) // fails only if v can't be saved
	for _, r := range before {
		if !b.ofState.contains(r.memorySpan) {
			b.removed[r.memorySpan] = weak.Make((*byte)(r.target))
		}
	}

	var used []reference
	for i, value := range slices.Concat(usedValues, otherValues) {
		references := referencesIn(*value)
		if i < len(usedValues) || b.usedBy[message].overlapsAny(references) {
			used = append(used, references...)
		}
	}
	b.setUsed(message, memoryOf(used))
}

// Release records that message has ended.
func (b *Borrowed) Release(message any) { b.setUsed(message, nil) }

// setUsed sets usedBy[message], and updates outsideState.
func (b *Borrowed) setUsed(message any, m memory) {
	delete(b.usedBy, message)
	if len(m) > 0 {
		b.usedBy[message] = m
	}

	references := slices.Concat(slices.Collect(maps.Values(b.usedBy))...)
	for span, pointer := range b.removed {
		if pointer.Value() == nil {
			delete(b.removed, span)
		} else {
			references = append(references, reference{memorySpan: span}) // without a target, which would keep it
		}
	}
	b.outsideState = memoryOf(references)
}

// IsZero reports whether Add has never been called.
func (b *Borrowed) IsZero() bool { return b.usedBy == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to borrowed memory.
func (b *Borrowed) SharesMemoryWith(value any) bool {
	if b.IsZero() {
		return false
	}
	references := referencesIn(value)
	return b.ofState.overlapsAny(references) || b.outsideState.overlapsAny(references)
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
	return b.ofState.overlaps(span) || b.outsideState.overlaps(span)
}

// contains reports whether all of it is.
func (b *Borrowed) contains(span memorySpan) bool {
	return b.ofState.contains(span) || b.outsideState.contains(span)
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

func (m memory) overlaps(span memorySpan) bool {
	i := m.firstEndingAfter(span.start)
	return i < len(m) && m[i].start < span.end
}

func (m memory) contains(span memorySpan) bool {
	i := m.firstEndingAfter(span.start)
	return i < len(m) && m[i].start <= span.start && span.end <= m[i].end
}

func (m memory) firstEndingAfter(address uintptr) int {
	return sort.Search(len(m), func(i int) bool { return m[i].end > address })
}

func (m memory) overlapsAny(references []reference) bool {
	return slices.ContainsFunc(references, func(r reference) bool { return m.overlaps(r.memorySpan) })
}
