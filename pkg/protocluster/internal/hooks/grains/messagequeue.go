package grains

// A MessageQueue is the queue of the messages that wait for one identity, each with the bytes that it counts in a [MemoryQuota]. It passes
// from one activation to the next as a whole. The zero value is empty. Copying a Backlog moves it: don't use the original afterward.
type MessageQueue[M any] struct {
	ring     []queued[M] // its length is zero or a power of two
	head, n  int
	bytes    int64
	requests int
}

type queued[M any] struct {
	message M
	bytes   int64 // zero for a request, and only for a request
}

// Len returns the number of messages.
func (b *MessageQueue[M]) Len() int { return b.n }

// Bytes returns what the messages count together.
func (b *MessageQueue[M]) Bytes() int64 { return b.bytes }

// Requests returns the number of messages that count no bytes, because their callers bound them.
func (b *MessageQueue[M]) Requests() int { return b.requests }

// At returns the message at index i, which must be less than Len. The pointer is valid until b changes.
func (b *MessageQueue[M]) At(i int) *M { return &b.slot(i).message }

// Push appends m, which counts the given bytes.
func (b *MessageQueue[M]) Push(m M, bytes int64) {
	b.reserve()
	*b.slot(b.n) = queued[M]{m, bytes}
	b.count(bytes, 1)
}

// Pop removes and returns the first message. The backlog must not be empty.
func (b *MessageQueue[M]) Pop() (m M, bytes int64) {
	first := *b.slot(0)
	*b.slot(0) = queued[M]{}
	b.head++
	b.count(first.bytes, -1)

	if b.n == 0 {
		*b = MessageQueue[M]{}
	}
	return first.message, first.bytes
}

// Append moves the messages of tail behind those of b. It takes time in proportion to the shorter of the two.
func (b *MessageQueue[M]) Append(tail MessageQueue[M]) {
	if b.n >= tail.n {
		for tail.n > 0 {
			b.Push(tail.Pop())
		}
		return
	}

	for i := b.n - 1; i >= 0; i-- {
		tail.reserve()
		tail.head--
		*tail.slot(0) = *b.slot(i)
		tail.count(b.slot(i).bytes, 1)
	}
	*b = tail
}

// TakeRequests removes and returns the requests.
func (b *MessageQueue[M]) TakeRequests() (requests []M) {
	if b.requests == 0 {
		return nil
	}

	for range b.n {
		if m, bytes := b.Pop(); bytes == 0 {
			requests = append(requests, m)
		} else {
			b.Push(m, bytes)
		}
	}
	return requests
}

// Take removes and returns all messages.
func (b *MessageQueue[M]) Take() (all []M) {
	for b.n > 0 {
		m, _ := b.Pop()
		all = append(all, m)
	}
	return all
}

func (b *MessageQueue[M]) slot(i int) *queued[M] { return &b.ring[(b.head+i)&(len(b.ring)-1)] }

// count records that a message of the given bytes has been added, if sign is 1, or removed, if it is -1.
func (b *MessageQueue[M]) count(bytes int64, sign int) {
	b.n += sign
	b.bytes += int64(sign) * bytes
	if bytes == 0 {
		b.requests += sign
	}
}

// reserve makes room for one more message.
func (b *MessageQueue[M]) reserve() {
	if b.n < len(b.ring) {
		return
	}

	ring := make([]queued[M], max(2*b.n, 1))
	for i := range b.n {
		ring[i] = *b.slot(i)
	}
	b.ring, b.head = ring, 0
}
