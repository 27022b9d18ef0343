package link

import (
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

const (
	hesitation = 300 * time.Millisecond // a slower connection attempt triggers a probe
	tryFor     = time.Second            // timeout for one probe attempt
	firstPause = 250 * time.Millisecond // initial backoff between attempts
	lastPause  = 2 * time.Second
	concern    = 10 * time.Second // how long reports from other nodes remain valid
	insistence = 1500 * time.Millisecond
	maxDoubts  = 1024
)

// scout determines which nodes this node cannot dial, and whether others can dial it. An
// existing connection proves neither, because a certificate may have expired or a
// firewall may have changed since it was opened.
//
// A suspect address is therefore dialed repeatedly, until an attempt succeeds or the
// result no longer matters. A failure is reported to the suspect node, if it has
// connected to this one, and to the other nodes. Only nodes that are connected to the
// suspect probe it in turn, which limits the load on a slow network.
type scout struct {
	e *Endpoint

	mu     sync.Mutex
	look   func(d *doubt)    // starts a probe goroutine; nil before Open
	doubts map[string]*doubt // by address
	words  map[string]word   // reports from other nodes, by their addresses
	stir   chan struct{}     // closed and replaced on every change
}

// doubt is an address that this node may be unable to dial.
type doubt struct {
	address string
	raised  time.Duration // when it was last suspected
	cause   cause         // why dialing fails; zero until confirmed
	asked   bool          // the node itself requested the probe and is waiting for the result
}

// word is another node's report on whether it can dial this node.
type word struct {
	at      time.Duration
	against string // its dial error, or "" if it succeeded
}

// open sets the function that starts a probe. A nil function disables probing.
func (s *scout) open(look func(d *doubt)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.look = look
}

func newScout(e *Endpoint) *scout {
	return &scout{e: e, doubts: make(map[string]*doubt), words: make(map[string]word), stir: make(chan struct{})}
}

// changed wakes the goroutines that are waiting for a change. The caller must hold s.mu.
func (s *scout) changed() {
	close(s.stir)
	s.stir = make(chan struct{})
}

// raise marks address as suspect and starts probing it.
func (s *scout) raise(address string, asked bool) {
	if strings.HasPrefix(address, ClientPrefix) || address == s.e.node.Address() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.doubts[address]
	if d == nil && s.look != nil && len(s.doubts) < maxDoubts {
		d = &doubt{address: address}
		s.doubts[address] = d
		s.look(d)
	}
	if d != nil {
		d.raised, d.asked = s.e.read(), d.asked || asked
	}
}

// resolve dials a suspect address until an attempt succeeds or the result no longer
// matters.
func (s *scout) resolve(ctx context.Context, d *doubt) {
	for attempt := 1; ; attempt++ {
		known, err := false, error(nil)
		if attempt == 1 {
			known, err = s.e.pending(ctx, d.address)
		}
		if !known {
			err = s.e.try(ctx, d.address)
		}
		if err == nil || ctx.Err() != nil || !s.interests(d) {
			s.drop(d, err == nil)
			return
		}
		if attempt > 1 || status.Code(err) == codes.DeadlineExceeded {
			s.confirm(d, explain(err))
		}
		pause := time.NewTimer(backoff.Delay(attempt, firstPause, lastPause))
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
		pause.Stop()
	}
}

// interests reports whether d is still worth probing, because this node has messages for
// the address or another node asked recently.
func (s *scout) interests(d *doubt) bool {
	s.mu.Lock()
	since := s.e.read() - d.raised
	s.mu.Unlock()
	if l := s.e.known(d.address).link; l != nil && !l.over() || since < insistence {
		return true
	}
	return since < concern && s.e.permits(d.address)
}

// drop stops probing d. If the address turned out to be reachable, drop notifies its
// node, provided that the node asked or was previously told otherwise.
func (s *scout) drop(d *doubt, wrong bool) {
	s.mu.Lock()
	delete(s.doubts, d.address)
	told := d.cause.text != ""
	asked := d.asked
	s.changed()
	s.mu.Unlock()
	if !wrong {
		return
	}
	if told {
		s.e.node.Logger().Info("remote: peer is reachable again", "peer", d.address)
	}
	if to := s.e.over(d.address); to != nil && (told || asked) {
		to.control.push(&remotepb.Signal{Kind: remotepb.Signal_REACHED, Address: d.address})
	}
}

// confirm records that d is unreachable, logs it, and notifies the node itself. The first
// time, it also notifies the other nodes so that they probe too.
func (s *scout) confirm(d *doubt, why cause) {
	s.mu.Lock()
	first := d.cause.text == ""
	d.cause = why
	if first {
		s.changed()
	}
	s.mu.Unlock()
	s.e.warn("peer is unreachable", d.address, why)
	s.e.detour(d.address, why)
	if why.blame == local {
		return
	}
	m := &remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: d.address, Failure: &remotepb.Failure{Text: why.text}}
	if to := s.e.over(d.address); to != nil {
		to.control.push(m)
	}
	if !first {
		return
	}
	sessions, _ := s.e.everything()
	for _, other := range sessions {
		if !other.Client && other.Address != d.address {
			other.control.push(&remotepb.Signal{Kind: remotepb.Signal_UNREACHED, Address: d.address})
		}
	}
}

// hear handles a reachability report from another node.
func (s *scout) hear(from Peer, m *remotepb.Signal) {
	own := s.e.node.Address()
	switch {
	case from.Client && m.Address == own:
		return // a client may be on any network
	case m.Address != own:
		asked := m.Address == from.Address
		if s.doubted(m.Address) || s.e.permits(m.Address) && (asked || s.e.over(m.Address) != nil) {
			s.raise(m.Address, asked)
		}
		return
	case m.Kind == remotepb.Signal_REACHED:
		s.note(from.Address, "")
		return
	}
	why := m.Failure.GetText()
	if why == "" {
		why = "no reason given"
	}
	s.note(from.Address, why)
	s.raise(from.Address, false) // ignore the report if the reporter is unreachable itself
	s.e.warn("peer cannot reach this node", from.Address, explain(status.Error(codes.Unavailable, why)), "address", own)
}

func (s *scout) doubted(address string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.doubts[address] != nil
}

func (s *scout) note(from, against string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.words[from] = word{s.e.read(), against}
	s.changed()
}

// age discards old reports, and wakes the waiters as long as any reports or suspects
// remain.
func (s *scout) age(now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.words)+len(s.doubts) == 0 {
		return
	}
	maps.DeleteFunc(s.words, func(_ string, w word) bool { return now-w.at > concern })
	s.changed()
}

// verdict returns a non-nil result if most peers cannot dial this node. Reports from
// peers that are themselves unreachable are ignored, unless those peers reject this
// node's certificate.
func (s *scout) verdict(nodes map[string]bool) (why *Unreached, look <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := &Unreached{Address: s.e.node.Address()}
	for address, w := range s.words {
		if d := s.doubts[address]; w.against != "" && (d == nil || d.cause.blame == refused) {
			u.add(address, w.against)
			nodes[address] = true
		}
	}
	for address, d := range s.doubts {
		if d.cause.blame == refused && s.words[address].against == "" {
			u.add(address, d.cause.String())
			nodes[address] = true
		}
	}
	if u.Others = len(nodes); 2*u.Nodes <= u.Others {
		return nil, s.stir
	}
	return u, s.stir
}
