package activation

import (
	"errors"
	"maps"
	"strconv"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A forwarded message carries a hop count in its header, so that nodes with different
// views cannot forward it forever.

// maxHops limits how often a message is forwarded between nodes, or returned by an
// activation that stopped without handling anything. Beyond it, a request is rejected and any other message slowed down.
const maxHops = 16

// errTooManyHops is the error for a message that has exceeded maxHops.
var errTooManyHops = errors.New("cluster: message forwarded too many times, or every activation stopped before handling a message")

// hopsOf returns the hop count of e, or 0 if it is missing or malformed.
func hopsOf(e actor.Envelope) int {
	if e.Meta == nil {
		return 0
	}
	n, _ := strconv.Atoi(e.Meta.Header[grains.Hops])
	return n
}

// withHops returns e with its hop count set to n. It does not modify e.Meta.
func withHops(e actor.Envelope, n int) actor.Envelope {
	if hopsOf(e) == n {
		return e
	}
	meta := actor.Meta{Header: map[string]string{}}
	if e.Meta != nil {
		meta.Deadline, meta.Method = e.Meta.Deadline, e.Meta.Method
		maps.Copy(meta.Header, e.Meta.Header)
	}
	meta.Header[grains.Hops] = strconv.Itoa(n)
	e.Meta = &meta
	return e
}

// nextHop counts a hop for the given number of stashed messages at the front of b, which an activation has left, and for the message
// behind them. That one stands for the rest, and its count starts again if the activation made progress. Stashing is not progress,
// or two identities with a stash could evict each other forever.
//
// nextHop reports whether b is going in circles: its first message has exceeded maxHops, and none has a better prospect.
func nextHop(b *messageQueue, stashed int, progress bool) (circles bool) {
	for i := range min(stashed+1, b.Len()) {
		e, hops := b.At(i), 0
		if i < stashed || !progress {
			hops = hopsOf(*e) + 1
		}
		*e = withHops(*e, hops)
	}
	return b.Len() > 0 && hopsOf(*b.At(0)) > maxHops && (!progress || b.Len() <= stashed)
}
