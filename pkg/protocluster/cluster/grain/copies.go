package grain

import (
	"maps"
	"reflect"
	"sync"
	"weak"

	"google.golang.org/protobuf/proto"
)

// A copyTable finds the copies that are queued for a grain's remote readers, so that a history that waits for many of them
// is in memory only once. The queues keep the copies alive, and the copies keep the table alive.
type copyTable struct {
	mu        sync.Mutex
	byAddress map[uintptr]weak.Pointer[queuedCopy] // the original's address is only a hint, because it may have been reused
	pruneAt   int                                  // the size at which the entries of freed copies are deleted
}

// A queuedCopy takes the place of a message in the queues of remote readers.
type queuedCopy struct {
	message proto.Message
	table   *copyTable
}

// copyOf returns a copy of m, which is new unless m is unchanged since an earlier call.
func (t *copyTable) copyOf(m proto.Message, address uintptr) *queuedCopy {
	t.mu.Lock()
	c := t.byAddress[address].Value()
	t.mu.Unlock()
	if c != nil && proto.Equal(c.message, m) {
		return c
	}
	c = &queuedCopy{message: proto.Clone(m), table: t}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.byAddress) >= t.pruneAt {
		maps.DeleteFunc(t.byAddress, func(_ uintptr, p weak.Pointer[queuedCopy]) bool { return p.Value() == nil })
		t.pruneAt = 2*len(t.byAddress) + streamBuffer
	}
	t.byAddress[address] = weak.Make(c)
	return c
}

// copies returns the grain's copyTable, which it creates if the last one has been freed.
func (s *streams) copies() *copyTable {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.table.Value()
	if t == nil {
		t = &copyTable{byAddress: map[uintptr]weak.Pointer[queuedCopy]{}}
		s.table = weak.Make(t)
	}
	return t
}

// sharedCopy returns a copy of m for the queue of o, either as a message or as a *queuedCopy. It must not be modified.
// An update for many readers needs only the latest copy, so the table is used only for a batch of held messages.
func (o *streamSender) sharedCopy(m proto.Message) any {
	s := o.streams
	if latest := s.copied.Load(); latest != nil && proto.Equal(*latest, m) {
		return *latest
	}
	if original := reflect.ValueOf(m); original.Kind() == reflect.Pointer && o.hasHeldOutput() {
		c := s.copies().copyOf(m, original.Pointer())
		s.copied.Store(new(c.message)) // a pointer into c would keep the table alive
		return c
	}
	clone := proto.Clone(m)
	s.copied.Store(&clone)
	return clone
}

// messageOf returns the message for an element of a streamSender's queue.
func messageOf(queued any) any {
	if c, ok := queued.(*queuedCopy); ok {
		return c.message
	}
	return queued
}
