package codec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sort"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. In the zero value, nothing is borrowed.
//
// Borrowed memory is never replaced with a copy, which would lose a continuation's changes. Several references to it therefore stay
// shared, because nothing shows from which of them a continuation has its pointer.
type Borrowed struct {
	ofState memory         // of the state when the last continuation was registered, and of the map values that have come from there
	usedBy  map[any]memory // of the other values of each state.Map, by the waiting message that has used them
	used    memory         // the union of usedBy
}

// Add records that message waits for a continuation. It may hold any part of the state v, and the map values that its latest step has
// used. Of the other values in memory, it may hold only those that it has held before.
func (b *Borrowed) Add(message, v any, usedValues, otherValues []*any) {
	if b.IsZero() {
		b.usedBy = map[any]memory{}
	}

	var fromState []*any
	var used []reference
	for i, value := range slices.Concat(usedValues, otherValues) {
		switch references := referencesIn(*value); {
		case b.ofState.overlapsAny(references):
			fromState = append(fromState, value)
		case i < len(usedValues), b.usedBy[message].overlapsAny(references):
			used = append(used, references...)
		}
	}

	// An error means that the state can't be saved.
	_ = withReferences(v, fromState, func(references []reference) { b.ofState = memoryOf(references) })
	b.setUsed(message, memoryOf(used))
}

// Release records that message has ended.
func (b *Borrowed) Release(message any) { b.setUsed(message, nil) }

func (b *Borrowed) setUsed(message any, m memory) {
	delete(b.usedBy, message)
	if len(m) > 0 {
		b.usedBy[message] = m
	}
	b.used = memoryOf(slices.Concat(slices.Collect(maps.Values(b.usedBy))...))
}

// IsZero reports whether Add has never been called.
func (b *Borrowed) IsZero() bool { return b.usedBy == nil }

// SharesMemoryWith reports whether value, which is a pointer, or one of the references in it leads to borrowed memory.
func (b *Borrowed) SharesMemoryWith(value any) bool {
	if b.IsZero() {
		return false
	}
	references := referencesIn(value)
	return b.ofState.overlapsAny(references) || b.used.overlapsAny(references)
}

// CopyTheRest replaces those parts of a map's value that are not borrowed with copies. A call that has ended may have put them there.
// It skips a value with an index into itself, which the copies would leave behind.
func (b *Borrowed) CopyTheRest(value *any) {
	hasIndex := len(typesBehindUnstoredFields(reflect.TypeOf(*value))) > 0
	if !hasIndex && b.SharesMemoryWith(*value) {
		r := rewriter{borrowed: b, keepsOnlyBorrowed: true, rewrittenInPlace: map[reflect.Type]bool{reflect.TypeOf(*value).Elem(): true}}
		r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
	}
}

// overlaps reports whether any of the memory of span is borrowed.
func (b *Borrowed) overlaps(span memorySpan) bool {
	return b.ofState.overlaps(span) || b.used.overlaps(span)
}

// contains reports whether all of it is.
func (b *Borrowed) contains(span memorySpan) bool {
	return b.ofState.contains(span) || b.used.contains(span)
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
