package remote

import (
	"context"
	"sync"

	"github.com/protocluster/workshop/benchmarks/internal/gen/benchpb"
	"github.com/protocluster/workshop/benchmarks/internal/mailbox"
)

// outboxItems is the capacity of the send queue.
const outboxItems = 16 << 10

// calls multiplexes the requests of several callers over one connection. Each caller has
// at most one request in flight, so the caller's number identifies the reply.
type calls struct {
	outbox  *mailbox.Mailbox[*benchpb.Item]
	replies []chan *benchpb.Item // one per caller

	once   sync.Once
	broken chan struct{} // closed after err is set
	err    error
}

func newCalls(callers int) *calls {
	c := &calls{outbox: mailbox.New[*benchpb.Item](outboxItems), broken: make(chan struct{})}
	for range callers {
		c.replies = append(c.replies, make(chan *benchpb.Item, 1))
	}
	return c
}

func (c *calls) call(ctx context.Context, caller int, m *benchpb.Item) (*benchpb.Item, error) {
	c.outbox.Put(m)
	select {
	case reply := <-c.replies[caller]:
		return reply, nil
	case <-c.broken:
		return nil, c.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// reply delivers m to its caller.
func (c *calls) reply(m *benchpb.Item) { c.replies[m.From] <- m }

// fail fails all calls with err, unless err is nil.
func (c *calls) fail(err error) {
	if err != nil {
		c.once.Do(func() {
			c.err = err
			close(c.broken)
		})
	}
}

// feed starts the senders, which fill outbox, and closes outbox when they finish.
func feed(outbox *mailbox.Mailbox[*benchpb.Item], senders, n int, payload []byte) {
	var sent sync.WaitGroup
	for from := range senders {
		sent.Go(func() {
			for m := range items(from, n, payload) {
				outbox.Put(m)
			}
		})
	}
	go func() {
		sent.Wait()
		outbox.Close()
	}()
}
