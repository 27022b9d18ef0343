package planning

import (
	"cmp"
	"container/heap"
	"slices"
)

// A callOrder holds the queued calls of one group that wait for an offer, in the order of the queue. The calls of a receiver that
// is unavailable can be set aside and restored, at a cost that doesn't depend on their number. The zero value is empty.
type callOrder struct {
	receivers   map[string]*receiverCalls // those with calls, by name
	active      receiverHeap              // those that have not been set aside
	activeCalls int                       // the number of their calls
}

// A receiverCalls holds the calls to one receiver.
type receiverCalls struct {
	calls []*entry // in order, and not empty
	index int      // in callOrder.active, or setAside
}

// setAside is the index of a receiver that is not in the heap.
const setAside = -1

// compareQueueOrder compares the positions of two calls. Those that were queued in the same millisecond are in the order of their reads.
func compareQueueOrder(a, b *entry) int {
	return cmp.Or(a.Queued.Compare(b.Queued), cmp.Compare(a.readOrder, b.readOrder))
}

// add inserts e at its position.
func (o *callOrder) add(e *entry) {
	r := o.receivers[e.Receiver]
	if r == nil {
		if o.receivers == nil {
			o.receivers = make(map[string]*receiverCalls)
		}
		o.receivers[e.Receiver] = &receiverCalls{calls: []*entry{e}}
		heap.Push(&o.active, o.receivers[e.Receiver])
		o.activeCalls++
		return
	}

	i, _ := slices.BinarySearchFunc(r.calls, e, compareQueueOrder)
	r.calls = slices.Insert(r.calls, i, e)
	if r.index != setAside {
		o.activeCalls++
		heap.Fix(&o.active, r.index)
	}
}

// skipUnavailable sets the receivers at the front aside, until it reaches one that is available. It returns the number of their calls.
func (o *callOrder) skipUnavailable(available func(receiver string) bool) (passed int) {
	for len(o.active) > 0 && !available(o.active[0].calls[0].Receiver) {
		passed += len(heap.Pop(&o.active).(*receiverCalls).calls)
	}
	o.activeCalls -= passed
	return passed
}

// restore undoes skipUnavailable for a receiver, and reports whether it had been set aside.
func (o *callOrder) restore(name string) bool {
	r := o.receivers[name]
	if r == nil || r.index != setAside {
		return false
	}
	o.activeCalls += len(r.calls)
	heap.Push(&o.active, r)
	return true
}

// empty reports whether all calls have been set aside.
func (o *callOrder) empty() bool { return len(o.active) == 0 }

// first returns the first call that has not been set aside.
func (o *callOrder) first() *entry { return o.active[0].calls[0] }

// take removes and returns the first call that has not been set aside.
func (o *callOrder) take() *entry {
	o.activeCalls--
	r := o.active[0]
	e := r.calls[0]
	if len(r.calls) > 1 {
		r.calls = r.calls[1:]
		heap.Fix(&o.active, 0)
	} else {
		heap.Pop(&o.active)
		delete(o.receivers, e.Receiver)
	}
	return e
}

// receiverHeap implements heap.Interface. It orders receivers by their first calls.
type receiverHeap []*receiverCalls

func (h *receiverHeap) Len() int { return len(*h) }
func (h *receiverHeap) Less(i, j int) bool {
	return compareQueueOrder((*h)[i].calls[0], (*h)[j].calls[0]) < 0
}

func (h *receiverHeap) Swap(i, j int) {
	s := *h
	s[i], s[j] = s[j], s[i]
	s[i].index = i
	s[j].index = j
}

func (h *receiverHeap) Push(x any) {
	r := x.(*receiverCalls)
	r.index = len(*h)
	*h = append(*h, r)
}

func (h *receiverHeap) Pop() any {
	r := (*h)[len(*h)-1]
	r.index = setAside
	*h = (*h)[:len(*h)-1]
	return r
}
