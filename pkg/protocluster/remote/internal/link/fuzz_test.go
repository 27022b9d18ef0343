package link

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// emptyNode is a Node without actors, so every message bounces.
type emptyNode struct{}

func (emptyNode) Address() string { return "127.0.0.1:1" }

func (emptyNode) Logger() *slog.Logger { return slog.New(slog.DiscardHandler) }

func (emptyNode) Receive(_ Peer, b *wire.Reader) []*remotepb.Signal {
	return slices.Repeat([]*remotepb.Signal{{Kind: remotepb.Signal_BOUNCE}}, b.Len())
}
func (emptyNode) Failed(string, wire.Message, error)      {}
func (emptyNode) Undelivered(string, wire.Message, error) {}
func (emptyNode) Watched(string, Watch)                   {}
func (emptyNode) Unwatched(string, Watch)                 {}
func (emptyNode) GaveUp(string, string)                   {}
func (emptyNode) Terminated(string, Watch, error)         {}

// fuzzed returns a client session for handling fabricated frames. It sends nothing.
func fuzzed() *session {
	e := New(emptyNode{}, Config{System: "me", QueueBytes: 16 << 20})
	return newSession(e, Peer{Address: "client-x", System: "x", Client: true, maxMessageBytes: 1 << 20}, nil, 1)
}

// FuzzSignals feeds bytes to the control stream.
func FuzzSignals(f *testing.F) {
	s := fuzzed()
	f.Fuzz(func(t *testing.T, raw []byte) {
		_ = s.readControl(&incomingFrame{Signals: raw})
		s.control.take()
		if s.err != nil {
			t.Fatalf("signals ended the session: %v", s.err)
		}
		clear(s.watches)
	})
}

// FuzzLane feeds bytes to a data lane. Either the whole batch is rejected or each message
// is delivered.
func FuzzLane(f *testing.F) {
	s := fuzzed()
	handle, again := s.batchHandler(), wire.NewReader(nil, "client-x")
	f.Add([]byte("\n\x06string\x12\x04echo\x1a\x02me\"\x02\x01\x00*\x02\x00\x002\x02\x01\x00:\x02\x02\x00B\x02hi"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		err := handle(&incomingFrame{Batch: append([]byte{}, raw...)})
		bounced := s.control.take()
		bad := again.Read(raw)
		if (err == nil) != (bad == nil) || bad == nil && len(bounced) != again.Len() {
			t.Fatalf("handled with %v, read with %v, %d bounced", err, bad, len(bounced))
		}
	})
}
