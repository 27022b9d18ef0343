package grains

import "sync"

// A StreamQueue holds the replies of one stream until the connection to its reader has room for them. They are not encoded
// before then, so the streams of a grain can share one message. A StreamQueue has no limit of its own, because a reader makes
// only a few requests at a time. It is safe for concurrent use.
type StreamQueue struct {
	Address string // the reader's node; it never changes

	mu      sync.Mutex
	replies []StreamReply // the transport holds the StreamQueue exactly while there are any
}

// A StreamReply is a message for the future with the ID To.
type StreamReply struct {
	To      string
	Message any
}

// Add appends r. If it returns true, the caller must pass f to the transport.
func (f *StreamQueue) Add(r StreamReply) (first bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replies = append(f.replies, r)
	return len(f.replies) == 1
}

// Take removes the oldest reply. Only the transport that holds f may call it, and it still holds f if more is true.
func (f *StreamQueue) Take() (r StreamReply, more bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r = f.replies[0]
	f.replies[0] = StreamReply{}
	if len(f.replies) == 1 {
		f.replies = f.replies[:0] // keeps the slot for the next reply
		return r, false
	}
	f.replies = f.replies[1:]
	return r, true
}

// Discard removes all replies. The transport calls it when it has no connection, which has already failed their requests.
func (f *StreamQueue) Discard() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.replies = nil
}

// Replace makes message the content of every reply that is still waiting.
func (f *StreamQueue) Replace(message any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range f.replies {
		f.replies[i].Message = message
	}
}
