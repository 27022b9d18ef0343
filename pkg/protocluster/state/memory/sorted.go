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

// A sortedSet is a set that is kept in order. It must not be changed during an iteration.
type sortedSet[T any] struct {
	compare  func(a, b T) int
	elements []T // by slot
	order    slotOrder
}

// seek returns the place of the first element that is not before pivot.
func (s *sortedSet[T]) seek(pivot T) place {
	return s.order.seek(func(slot int) int { return s.compare(s.elements[slot], pivot) })
}

// find returns the element that equals key, if there is one.
func (s *sortedSet[T]) find(key T) (element T, ok bool) {
	if p := s.seek(key); p.found {
		return s.elements[s.order.at(p)], true
	}
	return element, false
}

// put adds element, in place of any that equals it.
func (s *sortedSet[T]) put(element T) {
	if slot := s.order.take(s.seek(element), len(s.elements)); slot < len(s.elements) {
		s.elements[slot] = element
	} else {
		s.elements = append(s.elements, element)
	}
}

// remove deletes the element that equals key, if there is one.
func (s *sortedSet[T]) remove(key T) {
	if p := s.seek(key); p.found {
		s.elements[s.order.at(p)] = *new(T)
		s.order.release(p)
	}
}

func (s *sortedSet[T]) empty() bool { return len(s.order.blocks) == 0 }

// ascend yields the elements that are not before pivot, in order, for as long as inRange is true of them.
func (s *sortedSet[T]) ascend(pivot T, inRange func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		s.order.ascend(s.seek(pivot), func(slot int) bool { return inRange(s.elements[slot]) && yield(s.elements[slot]) })
	}
}

// descend yields the elements that are before pivot, in reverse order, for as long as inRange is true of them.
func (s *sortedSet[T]) descend(pivot T, inRange func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		s.order.descend(s.seek(pivot), func(slot int) bool { return inRange(s.elements[slot]) && yield(s.elements[slot]) })
	}
}

// maxBlock is the number of slots at which a block of a slotOrder is split.
const maxBlock = 256

// A slotOrder keeps the slots of a sortedSet in the order of their elements. It is not generic, because every package that names
// a Store compiles the methods of each of its sets again.
type slotOrder struct {
	blocks [][]int // in order; none is empty
	free   []int

	visits int // the number of slots that iterations have yielded, by which tests measure the cost of a call
}

// A place is a position in a slotOrder. After the last slot, block is the number of blocks.
type place struct {
	block, i int
	found    bool // its element equals the one that was sought
}

// seek returns the place of the first slot for which compare is not negative.
func (o *slotOrder) seek(compare func(slot int) int) (p place) {
	p.block = sort.Search(len(o.blocks), func(b int) bool { return compare(o.blocks[b][len(o.blocks[b])-1]) >= 0 })
	if p.block < len(o.blocks) {
		block := o.blocks[p.block]
		p.i = sort.Search(len(block), func(i int) bool { return compare(block[i]) >= 0 })
		p.found = compare(block[p.i]) == 0
	}
	return p
}

func (o *slotOrder) at(p place) (slot int) { return o.blocks[p.block][p.i] }

// take returns the slot at p if that was found. Otherwise it inserts a free slot there, or else next.
func (o *slotOrder) take(p place, next int) (slot int) {
	b, i := p.block, p.i
	switch {
	case p.found:
		return o.at(p)
	case len(o.blocks) == 0:
		o.blocks = append(o.blocks, nil)
	case b == len(o.blocks):
		b--
		i = len(o.blocks[b])
	}

	slot = next
	if last := len(o.free) - 1; last >= 0 {
		slot, o.free = o.free[last], o.free[:last]
	}

	o.blocks[b] = slices.Insert(o.blocks[b], i, slot)
	if full := o.blocks[b]; len(full) == maxBlock {
		o.blocks = slices.Replace(o.blocks, b, b+1, slices.Clone(full[:maxBlock/2]), slices.Clone(full[maxBlock/2:]))
	}
	return slot
}

// release frees the slot at p.
func (o *slotOrder) release(p place) {
	o.free = append(o.free, o.at(p))
	o.blocks[p.block] = slices.Delete(o.blocks[p.block], p.i, p.i+1)
	if len(o.blocks[p.block]) == 0 {
		o.blocks = slices.Delete(o.blocks, p.block, p.block+1)
	}
}

// ascend yields the slots from p on.
func (o *slotOrder) ascend(p place, yield func(slot int) bool) {
	for b, i := p.block, p.i; b < len(o.blocks); b, i = b+1, 0 {
		for _, slot := range o.blocks[b][i:] {
			o.visits++
			if !yield(slot) {
				return
			}
		}
	}
}

// descend yields the slots before p, in reverse order.
func (o *slotOrder) descend(p place, yield func(slot int) bool) {
	for b := min(p.block, len(o.blocks)-1); b >= 0; b-- {
		block := o.blocks[b]
		if b == p.block {
			block = block[:p.i]
		}
		for _, slot := range slices.Backward(block) {
			o.visits++
			if !yield(slot) {
				return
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
