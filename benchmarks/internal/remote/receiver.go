package remote

import (
	"github.com/protocluster/workshop/benchmarks/internal/gen/benchpb"
	"github.com/protocluster/workshop/benchmarks/internal/tally"
)

// The number of actors on a server, and the prefixes of their names.
const (
	receivers    = 8
	echoes       = 64
	receiverName = "receiver"
	echoName     = "echo"
)

// A receiver counts messages. It is not safe for concurrent use.
type receiver struct {
	counter *tally.Counter
	waiting func(m any) // replies to a pending Await; nil if there is none
	done    bool
}

// take counts one message.
func (r *receiver) take(m *benchpb.Item) {
	if r.counter == nil || !r.counter.Count(m.From, m.Number) {
		return
	}
	r.done = true
	if r.waiting != nil {
		r.waiting(r.tally())
		r.waiting = nil
	}
}

// control handles an Expect or Await message. It may retain reply.
func (r *receiver) control(m any, reply func(m any)) {
	switch m := m.(type) {
	case *benchpb.Expect:
		r.counter, r.waiting, r.done = tally.NewCounter(int(m.Senders), int(m.Messages)), nil, false
		reply(&benchpb.Tally{})
	case *benchpb.Await:
		if m.Now || r.done {
			reply(r.tally())
			return
		}
		r.waiting = reply
	}
}

func (r *receiver) tally() *benchpb.Tally { return tallied(r.counter) }

func tallied(c *tally.Counter) *benchpb.Tally {
	return &benchpb.Tally{Messages: uint32(c.Got()), Misplaced: uint32(c.Misplaced())}
}
