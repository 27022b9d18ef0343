package memory

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file has the structure that does for the store what an index does for an SQL table. With it, a call costs what it reads
// or changes, however much else is stored.

// maxBlock is the number of elements at which a block of a sortedSet is split.
const maxBlock = 256

// A sortedSet is a set that is kept in order. It must not be changed during an iteration.
type sortedSet[T any] struct {
	compare func(a, b T) int
	blocks  [][]T // in order; none is empty

	visits int // the number of elements that iterations have yielded, by which tests measure the cost of a call
}

// seek returns the place of the first element that is not before pivot. If there is none, block is len(s.blocks).
func (s *sortedSet[T]) seek(pivot T) (block, i int, found bool) {
	block = sort.Search(len(s.blocks), func(b int) bool { return s.compare(s.blocks[b][len(s.blocks[b])-1], pivot) >= 0 })
	if block == len(s.blocks) {
		return block, 0, false
	}
	i, found = slices.BinarySearchFunc(s.blocks[block], pivot, s.compare)
	return block, i, found
}

// find returns the element that equals key, if there is one.
func (s *sortedSet[T]) find(key T) (element T, ok bool) {
	if b, i, found := s.seek(key); found {
		return s.blocks[b][i], true
	}
	return element, false
}

// put adds element, in place of any that equals it.
func (s *sortedSet[T]) put(element T) {
	b, i, found := s.seek(element)
	switch {
	case found:
		s.blocks[b][i] = element
		return
	case len(s.blocks) == 0:
		s.blocks = append(s.blocks, nil)
	case b == len(s.blocks):
		b--
		i = len(s.blocks[b])
	}

	s.blocks[b] = slices.Insert(s.blocks[b], i, element)
	if full := s.blocks[b]; len(full) == maxBlock {
		s.blocks = slices.Replace(s.blocks, b, b+1, slices.Clone(full[:maxBlock/2]), slices.Clone(full[maxBlock/2:]))
	}
}

// remove deletes the element that equals key, if there is one.
func (s *sortedSet[T]) remove(key T) {
	b, i, found := s.seek(key)
	if !found {
		return
	}
	s.blocks[b] = slices.Delete(s.blocks[b], i, i+1)
	if len(s.blocks[b]) == 0 {
		s.blocks = slices.Delete(s.blocks, b, b+1)
	}
}

func (s *sortedSet[T]) empty() bool { return len(s.blocks) == 0 }

// ascend yields the elements that are not before pivot, in order, for as long as inRange is true of them.
func (s *sortedSet[T]) ascend(pivot T, inRange func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for b, i, _ := s.seek(pivot); b < len(s.blocks); b, i = b+1, 0 {
			for _, element := range s.blocks[b][i:] {
				s.visits++
				if !inRange(element) || !yield(element) {
					return
				}
			}
		}
	}
}

// descend yields the elements that are before pivot, in reverse order, for as long as inRange is true of them.
func (s *sortedSet[T]) descend(pivot T, inRange func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		end, i, _ := s.seek(pivot)
		for b := min(end, len(s.blocks)-1); b >= 0; b-- {
			block := s.blocks[b]
			if b == end {
				block = block[:i]
			}
			for _, element := range slices.Backward(block) {
				s.visits++
				if !inRange(element) || !yield(element) {
					return
				}
			}
		}
	}
}

// toEnd is the argument inRange for a range without an end.
func toEnd[T any](T) bool { return true }

// where yields the elements of all that match.
func where[T any](all iter.Seq[T], matches func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for element := range all {
			if matches(element) && !yield(element) {
				return
			}
		}
	}
}

// take returns the first elements of all, up to limit.
func take[T any](all iter.Seq[T], limit int) (taken []T) {
	if limit <= 0 {
		return nil
	}
	for element := range all {
		taken = append(taken, element)
		if len(taken) == limit {
			break
		}
	}
	return taken
}

// first returns the first element of all, if there is one.
func first[T any](all iter.Seq[T]) (element T, ok bool) {
	for element := range all {
		return element, true
	}
	return element, false
}

// successor returns the first string that follows s.
func successor(s string) string { return s + "\x00" }

// identityAfter returns the first identity that follows id.
func identityAfter(id cluster.Identity) cluster.Identity {
	return cluster.Identity{Kind: id.Kind, Identity: successor(id.Identity)}
}

func compareIdentities(a, b cluster.Identity) int {
	if a.Kind != b.Kind {
		return cmp.Compare(a.Kind, b.Kind)
	}
	return cmp.Compare(a.Identity, b.Identity)
}
