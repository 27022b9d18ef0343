package codec

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sort"
)

// Borrowed describes the memory of a state that pending continuations may have pointers to. UnaliasState changes such memory in place,
// where it would otherwise replace it with a copy, and so lose a continuation's changes. In the zero value, nothing is borrowed.
//
// Suppose that a later step adds a second reference to borrowed memory, as in s.Best = s.Current. A continuation can have its pointer
// only from Current, so Current owns the memory, and Best gets a copy. Without such an owner, the references stay shared.
type Borrowed struct {
	ofState memory         // of the state when the last continuation was registered, and of the map values that have come from there
	usedBy  map[any]memory // of the other values of each state.Map, by the waiting message that has used them
	used    memory         // the union of usedBy

	owners map[memorySpan]pathHash // zero for the memory that has no owner
}

// Add records that message waits for a continuation. It may hold any part of the state v, and the map values that its latest step has
// used. Of the other values in memory, it may hold only those that it has held before.
func (b *Borrowed) Add(message, v any, usedValues, otherValues []*any) {
	if b.IsZero() {
		b.usedBy = map[any]memory{}
	}
	b.owners = nil // message may have a pointer from any of the references that are shared now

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

// FindOwners finds the owner of each part of the borrowed memory. That is its only reference, or else its previous owner, if that is
// still in its place. Call it after a step, with the arguments of Unalias.
func (b *Borrowed) FindOwners(v any, mapValues []*any) {
	root := reflect.ValueOf(v).Elem()
	if hasIndex := len(typesBehindUnstoredFields(root.Type())) > 0; hasIndex {
		return // the index may point to a new reference, which a copy would leave behind
	}

	before := b.owners
	b.owners = make(map[memorySpan]pathHash, len(before))
	noteReference := func(span memorySpan, path pathHash) {
		owner, isShared := b.owners[span]
		switch {
		case !isShared, path == before[span]:
			b.owners[span] = path
		case owner != before[span]:
			b.owners[span] = 0
		}
	}

	r := rewriter{borrowed: b, onBorrowed: noteReference}
	_ = withReferences(v, mapValues, func([]reference) { // only if there is no cycle
		for _, value := range mapValues {
			r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
		}
		r.setInPlace(root, inRoot)
	})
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
func (b *Borrowed) CopyTheRest(value *any) {
	if b.SharesMemoryWith(*value) {
		r := rewriter{borrowed: b, keepsOnlyBorrowed: true, rewrittenInPlace: map[reflect.Type]bool{reflect.TypeOf(*value).Elem(): true}}
		r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
	}
}

// includes reports whether the pointer, slice or map v leads to borrowed memory.
func (b *Borrowed) includes(v reflect.Value) bool {
	start := spanOf(v).start
	first := reference{memorySpan: memorySpan{start, start + 1}}
	return b.ofState.overlaps(first) || b.used.overlaps(first)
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
