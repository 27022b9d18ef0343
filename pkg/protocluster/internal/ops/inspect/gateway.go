package inspect

import (
	"sync/atomic"
	"time"
)

// A Limit is something that a gateway admits only so many of.
type Limit int

// The limits.
const (
	CallLimit Limit = iota
	StreamLimit
	ConnectionLimit
)

func (l Limit) String() string { return [...]string{"calls", "streams", "connections"}[l] }

// calmAfter is the time without a refusal after which the next one is news.
const calmAfter = 5 * time.Minute

// Gateways counts the callers of all of a node's gateways.
type Gateways struct {
	Connections, Streams atomic.Int64 // that are open

	refused [ConnectionLimit + 1]struct {
		count atomic.Uint64
		last  atomic.Int64 // in Unix nanoseconds
	}
}

// Refuse counts a caller that was past l. It reports whether that begins an episode, which should be logged.
func (g *Gateways) Refuse(l Limit) (first bool) {
	now := time.Now().UnixNano()
	g.refused[l].count.Add(1)
	return time.Duration(now-g.refused[l].last.Swap(now)) >= calmAfter
}

// Refused returns the number of callers that were past l.
func (g *Gateways) Refused(l Limit) uint64 { return g.refused[l].count.Load() }
