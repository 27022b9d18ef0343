package automanaged

import (
	"context"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

const (
	reconnectOften    = 30 * time.Second // a failed member is retried regularly for this long, then less and less often
	reconnectUntil    = time.Hour
	reconnectingNodes = 10 // roughly how many nodes of a large cluster retry it concurrently
)

// lost is the set of endpoints of members that were declared dead. The zero value is
// empty and ready to use. It is safe for concurrent use.
type lost struct {
	mu    sync.Mutex
	since map[netip.AddrPort]time.Time
}

func (l *lost) add(at netip.AddrPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since == nil {
		l.since = make(map[netip.AddrPort]time.Time)
	}
	l.since[at] = time.Now()
}

func (l *lost) drop(at netip.AddrPort) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.since, at)
}

// pick returns an endpoint to retry now, if there is one. It forgets endpoints that are
// alive again. In a large cluster, only some nodes retry in each round.
func (l *lost) pick(alive map[netip.AddrPort]bool) (at netip.AddrPort, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var due []netip.AddrPort
	for at, since := range l.since {
		switch age := time.Since(since); {
		case alive[at], age > reconnectUntil:
			delete(l.since, at)
		case rand.N(max(age, reconnectOften)) < reconnectOften:
			due = append(due, at)
		}
	}
	if len(due) == 0 || rand.IntN(len(alive)+1) >= reconnectingNodes*len(due) {
		return at, false
	}
	return due[rand.IntN(len(due))], true
}

// reconnect retries members that were declared dead until ctx is done. This merges the two
// sides of a healed partition even if no seed remains or the gossip about it was lost.
func (s *session) reconnect(ctx context.Context) {
	for background.Sleep(ctx, s.config.JoinRetry+rand.N(s.config.JoinRetry/4+1)) {
		alive, _ := s.roster.endpoints()
		at, found := s.roster.lost.pick(alive)
		if !found {
			continue
		}
		if err := s.call(target{seed: at.String(), at: at}); err == nil {
			s.roster.lost.drop(at) // if it is still not a member, another node has taken its address
		}
	}
}
