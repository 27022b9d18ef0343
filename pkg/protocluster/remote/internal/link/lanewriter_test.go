package link

import (
	"errors"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc/mem"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// fakeStream is a stream that accepts frames and writes them on request.
type fakeStream struct {
	grpcStream
	codec codec
	holds chan struct{} // if not nil, senders block on it
	err   error

	mu           sync.Mutex
	taken        []mem.BufferSlice // frames not yet written
	sent, direct int               // all frames, and those sent directly by push
}

func (w *fakeStream) SendMsg(m any) error {
	if w.holds != nil {
		<-w.holds
	}
	frame, err := w.codec.Marshal(m)
	if err != nil || w.err != nil {
		return errors.Join(err, w.err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.taken, w.sent = append(w.taken, frame), w.sent+1
	if strings.Contains(string(debug.Stack()), "(*lane).push") {
		w.direct++
	}
	return nil
}

// count returns the number of frames sent in total, and directly by push.
func (w *fakeStream) count() (sent, direct int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.sent, w.direct
}

// left checks the number of frames sent in addition to those from one.
func (w *fakeStream) left(t *testing.T, want int) {
	t.Helper()
	synctest.Wait()
	if sent, _ := w.count(); sent != directSendThreshold+want {
		t.Errorf("%d frames were sent, want %d", sent, directSendThreshold+want)
	}
}

// written marks all accepted frames as written.
func (w *fakeStream) written() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, frame := range w.taken {
		frame.Free()
	}
	w.taken = nil
}

// onLane runs f in a bubble with a lane whose writer is running.
func onLane(t *testing.T, f func(t *testing.T, l *lane, w *fakeStream)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := fuzzed()
		types, err := wire.NewTypes()
		if err != nil {
			t.Fatal(err)
		}
		s.endpoint.config.Types, s.endpoint.config.MaxMessageBytes = types, 1<<20
		w := &fakeStream{codec: newCodec(&s.endpoint.buffers)}
		l := newReplyLink(s, 1).lanes[0]
		go func() {
			if err := l.runWriter(s, w); err != nil {
				s.fail(err)
			}
		}()
		f(t, l, w)
		s.fail(errors.New("the test has ended"))
	})
}

// push queues a message and reports whether it was sent directly.
func (w *fakeStream) push(t *testing.T, l *lane, message any) (direct bool) {
	t.Helper()
	_, before := w.count()
	if err := l.link.Push(&wire.EncodedMessage{Target: "it"}, message); err != nil {
		t.Error(err)
	}
	_, after := w.count()
	return after > before
}

// one pushes single messages until the lane switches to direct sending.
func (w *fakeStream) one(t *testing.T, l *lane) {
	t.Helper()
	for range directSendThreshold {
		if w.push(t, l, "hi") {
			t.Error("the first messages did not wait for the writer")
		}
		synctest.Wait()
		w.written()
	}
}

func TestOutlet_SendsSingleMessagesDirectly(t *testing.T) {
	onLane(t, func(t *testing.T, l *lane, w *fakeStream) {
		w.one(t, l)
		for i, row := range []struct {
			bytes  int
			before func() // runs before the push
			want   bool
		}{
			{1, w.written, true},
			{1, func() {}, false}, // the previous frame is not written yet
			{1, func() { synctest.Wait(); w.written() }, true},
			{smallBuffer + 1, w.written, true},
			// only the head of the previous frame is written
			{1, func() { w.taken[0][:1].Free(); w.taken[0] = w.taken[0][1:] }, false},
			{1, func() { synctest.Wait(); w.written() }, true},
		} {
			row.before()
			if got := w.push(t, l, strings.Repeat("x", row.bytes)); got != row.want {
				t.Errorf("message %d: sent directly = %v, want %v", i, got, row.want)
			}
		}
		w.left(t, 6)
	})
}

func TestOutlet_BatchesConcurrentMessages(t *testing.T) {
	onLane(t, func(t *testing.T, l *lane, w *fakeStream) {
		w.one(t, l)
		w.push(t, l, "alone") // stays unwritten during the next two
		for i := range 2 {
			if w.push(t, l, i) {
				t.Errorf("message %d was sent directly while others were in flight", i)
			}
		}
		synctest.Wait()
		w.written()
		l.writer.sending.Lock() // makes the writer batch the next two
		w.push(t, l, "together")
		w.push(t, l, "together")
		l.writer.sending.Unlock()
		synctest.Wait()
		w.written()
		w.one(t, l)
		if !w.push(t, l, "alone") {
			t.Error("direct sending did not resume after enough single-message frames")
		}
	})
}

// Messages pushed during a direct send are sent afterward, even if they span several
// batches.
func TestOutlet_PushDuringDirectSend(t *testing.T) {
	onLane(t, func(t *testing.T, l *lane, w *fakeStream) {
		w.one(t, l)
		if !l.writer.trySendDirect() {
			t.Fatal("the lane is not in direct-send mode")
		}
		first := new(wire.Batch)
		l.mu.Lock()
		l.queue = append(l.queue, first) // the direct sender's batch
		l.mu.Unlock()
		for range wire.BatchCount + 1 {
			w.push(t, l, "more")
		}
		l.writer.sendNow()
		w.left(t, 2)
		if len(l.queue) > 0 {
			t.Errorf("%d batches are still queued", len(l.queue))
		}
	})
}

func TestOutlet_PushDoesNotBlock(t *testing.T) {
	onLane(t, func(t *testing.T, l *lane, w *fakeStream) {
		w.one(t, l)
		w.holds = make(chan struct{})
		go w.push(t, l, "slow")
		synctest.Wait()
		for i := range 3 {
			w.push(t, l, i) // deadlocks if push waits for the blocked sender
		}
		close(w.holds)
		w.left(t, 2)
	})
}

func TestOutlet_ErrorEndsSession(t *testing.T) {
	onLane(t, func(t *testing.T, l *lane, w *fakeStream) {
		w.one(t, l)
		w.err = errors.New("the network is gone")
		o := l.writer
		w.push(t, l, "skipped")
		if !errors.Is(o.err, w.err) {
			t.Errorf("the session ended with %v, want %v", o.err, w.err)
		}
		synctest.Wait()
		if l.writer != nil || w.push(t, l, "for the next session") || len(l.queue) != 1 {
			t.Errorf("after the session ended, the lane has outlet %v and %d batches, want nil and 1", l.writer, len(l.queue))
		}
	})
}
