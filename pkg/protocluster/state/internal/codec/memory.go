package codec

import (
	"cmp"
	"slices"
	"sort"
)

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
