package mpsc

// A Run is a sequence of items that a consumer handles in order. The zero value is an
// empty run. It is not safe for concurrent use.
//
// Attachments are in a separate slice that ends at the last nonzero one. If there are
// none, only the items move from the producer's cache to the consumer's.
type Run[T any, X comparable] struct {
	items []T
	with  []X // items beyond its end have a zero attachment
	next  int // index of the first item not yet started
}

// Empty reports whether all items have been started.
func (r *Run[T, X]) Empty() bool { return r.next == len(r.items) }

// Len returns the number of items that have not been started.
func (r *Run[T, X]) Len() int { return len(r.items) - r.next }

// Next starts and returns the next item. The run must not be empty.
func (r *Run[T, X]) Next() (T, X) {
	r.next++
	return r.Last()
}

// Last returns the most recently started item and its attachment. It returns zero values
// if there is none or Done has been called.
func (r *Run[T, X]) Last() (v T, x X) {
	if last := r.next - 1; last >= 0 {
		v = r.items[last]
		if last < len(r.with) {
			x = r.with[last]
		}
	}
	return v, x
}

// Done releases the most recently started item and its attachment.
func (r *Run[T, X]) Done() {
	if last := r.next - 1; last >= 0 {
		r.items[last] = *new(T)
		if last < len(r.with) {
			r.with[last] = *new(X)
		}
	}
}

// Add appends an item and its attachment.
func (r *Run[T, X]) Add(v T, x X) {
	r.with = attach(r.with, len(r.items), x)
	r.items = append(r.items, v)
}

// PutBack inserts the remaining items of first before the remaining items of r. It does
// not affect the result of Last.
func (r *Run[T, X]) PutBack(first Run[T, X]) {
	var all Run[T, X]
	all.Add(r.Last())
	all.next = 1
	all.Append(first)
	all.Append(*r)
	*r = all
}

// Append appends the remaining items of tail.
func (r *Run[T, X]) Append(tail Run[T, X]) {
	for !tail.Empty() {
		r.Add(tail.Next())
	}
}

// CapExceeds reports whether r has capacity for more than n items.
func (r *Run[T, X]) CapExceeds(n int) bool { return cap(r.items) > n }

// attach sets the attachment of item i to x.
func attach[X comparable](with []X, i int, x X) []X {
	if x == *new(X) {
		return with
	}
	if missing := i - len(with); missing > 0 {
		with = append(with, make([]X, missing)...)
	}
	return append(with, x)
}
