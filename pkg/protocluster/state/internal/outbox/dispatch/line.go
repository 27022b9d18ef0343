package dispatch

import (
	"cmp"
	"container/heap"
	"slices"
)

// A line holds the calls that wait for an offer, in the order of the queue. The calls of one receiver can be set aside and
// recalled at a cost that doesn't depend on their number. The zero value is empty.
type line struct {
	receivers map[string]*receiver // those with calls, by name
	open      receiverHeap         // those that have not been set aside
	available int                  // the number of their calls
}

type receiver struct {
	calls []*entry // in order, and not empty
	index int      // in line.open, or -1 if it has been set aside
}

// inOrder compares the places of two calls. Those that were queued in the same millisecond are in the order of their reads.
func inOrder(a, b *entry) int { return cmp.Or(a.Queued.Compare(b.Queued), cmp.Compare(a.rank, b.rank)) }

// add puts e in its place.
func (l *line) add(e *entry) {
	r := l.receivers[e.Receiver]
	if r == nil {
		if l.receivers == nil {
			l.receivers = make(map[string]*receiver)
		}
		l.receivers[e.Receiver] = &receiver{calls: []*entry{e}}
		heap.Push(&l.open, l.receivers[e.Receiver])
		l.available++
		return
	}

	i, _ := slices.BinarySearchFunc(r.calls, e, inOrder)
	r.calls = slices.Insert(r.calls, i, e)
	if r.index >= 0 {
		l.available++
		heap.Fix(&l.open, r.index)
	}
}

// passOver sets the receivers at the front aside, until it reaches one that is available. It returns the number of their calls.
func (l *line) passOver(available func(receiver string) bool) (passed int) {
	for len(l.open) > 0 && !available(l.open[0].calls[0].Receiver) {
		passed += len(heap.Pop(&l.open).(*receiver).calls)
	}
	l.available -= passed
	return passed
}

// recall undoes passOver for a receiver, and reports whether it had been set aside.
func (l *line) recall(name string) bool {
	r := l.receivers[name]
	if r == nil || r.index >= 0 {
		return false
	}
	l.available += len(r.calls)
	heap.Push(&l.open, r)
	return true
}

// empty reports whether all calls have been set aside.
func (l *line) empty() bool { return len(l.open) == 0 }

// first returns the first call that has not been set aside.
func (l *line) first() *entry { return l.open[0].calls[0] }

// take removes that call.
func (l *line) take() *entry {
	l.available--
	r := l.open[0]
	e := r.calls[0]
	if len(r.calls) > 1 {
		r.calls = r.calls[1:]
		heap.Fix(&l.open, 0)
	} else {
		heap.Pop(&l.open)
		delete(l.receivers, e.Receiver)
	}
	return e
}

// receiverHeap implements heap.Interface. It orders receivers by their first calls.
type receiverHeap []*receiver

func (h *receiverHeap) Len() int           { return len(*h) }
func (h *receiverHeap) Less(i, j int) bool { return inOrder((*h)[i].calls[0], (*h)[j].calls[0]) < 0 }

func (h *receiverHeap) Swap(i, j int) {
	s := *h
	s[i], s[j] = s[j], s[i]
	s[i].index = i
	s[j].index = j
}

func (h *receiverHeap) Push(x any) {
	r := x.(*receiver)
	r.index = len(*h)
	*h = append(*h, r)
}

func (h *receiverHeap) Pop() any {
	r := (*h)[len(*h)-1]
	r.index = -1
	*h = (*h)[:len(*h)-1]
	return r
}
