package sealedview_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

// stage is a scripted cluster. Messages and store operations are instantaneous, clocks
// are accurate, and the only faults are those that the test injects.
type stage struct {
	testing.TB
	params  sealedview.Params
	now     time.Duration
	players []*player
	mail    []letter
	cuts    map[[2]string]bool           // keyed by from and to; either may be "store"
	ahead   map[string]time.Duration     // wall clock offsets
	was     sealedview.Past              // Member.Was for the next node to start
	kinds   map[string]sealedview.Member // each node's Kinds and Strict
	dead    map[string]bool              // nodes whose exit can be proven
	dated   map[string]bool              // nodes of the first release, which drop newer record fields

	stagger time.Duration
	shadow  *shadow // may be nil

	view    *sealedview.View // the stored view
	garbled error
	version uint64
	joiners []sealedview.Member
	reads   map[string]int      // successful reads per node, if non-nil
	applied func(author string) // called after a write, before any node learns of it

	failedWrites int // how many of the next writes fail without being applied

	limit    int // the size in bytes of the largest record that the store accepts; 0 means any
	rejected int // writes that exceeded the limit
	needed   int // the size of the last such write

	sent    func(from string, e sealedview.Send)        // if non-nil, called before a message is sent
	altered func(sealedview.Message) sealedview.Message // if non-nil, rewrites each message

	owner     func(*sealedview.View) string // places the single test identity
	inquiries int                           // number of CheckExit effects so far
}

// player is a node and its host.
type player struct {
	*sealedview.Node
	self          sealedview.Member
	down          bool
	holds         bool // the host holds the identity
	neverReleases bool // the host never releases the identity
	warnings      []string
	evicted       bool
}

type letter struct {
	from, to string
	message  sealedview.Message
}

const step = 5 * time.Millisecond

func newStage(t testing.TB, adjust ...func(*sealedview.Params)) *stage {
	t.Helper()
	s := &stage{TB: t, params: sealedview.Defaults(), cuts: make(map[[2]string]bool), stagger: 20 * time.Millisecond}
	for _, a := range adjust {
		a(&s.params)
	}
	s.owner = s.first("a", "b", "c", "d", "e", "f", "g")
	return s
}

// first returns a placement that picks the first active member in ranking.
func (s *stage) first(ranking ...string) func(*sealedview.View) string {
	return func(v *sealedview.View) string {
		for _, id := range ranking {
			if m, ok := v.Member(id); ok && m.State == sealedview.Active {
				return id
			}
		}
		return ""
	}
}

// enter adds members one at a time, so that the view lists them in that order.
func (s *stage) enter(ids ...string) {
	s.Helper()
	for _, id := range ids {
		s.announce(id)
		s.until(id+" is a member and serves", func() bool { return s.serves(id) })
	}
	s.advance(time.Second)
}

// announce starts a node.
func (s *stage) announce(id string) {
	s.Helper()
	p := &player{self: sealedview.Member{ID: id, Address: id + ":1", State: sealedview.Active, Process: "process of " + id, Was: s.was}}
	p.self.Kinds, p.self.Strict = s.kinds[id].Kinds, s.kinds[id].Strict
	p.Node = sealedview.NewNode(sealedview.Config{
		Self: p.self, Cluster: "cluster of " + id, Params: s.params,
		Started: uint64(1_700_000_000_000 + s.ahead[id].Milliseconds()), Stagger: s.stagger,
	})
	s.was = sealedview.Past{}
	s.players = append(s.players, p)
	if s.view != nil {
		s.joiners = append(s.joiners, p.self)
	}
	s.event(p, sealedview.Tick{})
}

func (s *stage) player(id string) *player {
	s.Helper()
	i := slices.IndexFunc(s.players, func(p *player) bool { return p.self.ID == id })
	if i < 0 {
		s.Fatalf("unknown node %s", id)
	}
	return s.players[i]
}

func (s *stage) serves(id string) bool {
	s.Helper()
	p := s.player(id)
	return !p.down && p.Leased(s.now)
}

// may reports whether a node may activate the identity.
func (s *stage) may(id string) bool {
	s.Helper()
	p := s.player(id)
	return !p.down && p.MayActivate(s.now, s.owner)
}

// activate activates the identity on a node.
func (s *stage) activate(id string) {
	s.Helper()
	if !s.may(id) {
		owing, mine := s.player(id).PendingReleases(s.now, s.owner)
		s.Fatalf("at %v, %s cannot activate the identity: mine = %t, owing = %v", s.now, id, mine, owing)
	}
	s.player(id).holds = true
	if s.shadow != nil {
		s.shadow.take(model.Step{Kind: model.Activate, Node: s.shadow.number[id]})
	}
}

// members lists the members of the stored view.
func (s *stage) members() string {
	if s.view == nil {
		return ""
	}
	var ids []string
	for _, m := range s.view.Members {
		if m.State == sealedview.Leaving {
			m.ID += " leaving"
		}
		ids = append(ids, m.ID)
	}
	return strings.Join(ids, ", ")
}

func (s *stage) wantMembers(want string) {
	s.Helper()
	if got := s.members(); got != want {
		s.Errorf("at %v, members = %s, want %s", s.now, got, want)
	}
}

// crash stops nodes silently.
func (s *stage) crash(ids ...string) {
	for _, id := range ids {
		s.player(id).down = true
	}
}

// cut partitions two groups in both directions. Either group may include "store".
func (s *stage) cut(some []string, from ...string) { s.link(true, some, from) }

func (s *stage) heal(some []string, from ...string) { s.link(false, some, from) }

func (s *stage) link(cut bool, some, from []string) {
	for _, a := range some {
		for _, b := range from {
			s.cuts[[2]string{a, b}], s.cuts[[2]string{b, a}] = cut, cut
		}
	}
}

// advance advances time by d.
func (s *stage) advance(d time.Duration) {
	for end := s.now + d; s.now < end; {
		s.now += step
		if s.shadow != nil {
			s.shadow.tick()
		}
		for _, p := range s.players {
			if p.Next() <= s.now {
				s.event(p, sealedview.Tick{})
			}
		}
	}
}

// until advances time until the condition holds and returns the elapsed time.
func (s *stage) until(what string, so func() bool) time.Duration {
	s.Helper()
	start := s.now
	for !so() {
		if s.now-start > 5*time.Minute {
			s.Fatalf("timed out after %v waiting for: %s; members: %s; warnings: %q", s.now-start, what, s.members(), s.warnings())
		}
		s.advance(step)
	}
	return s.now - start
}

// warnings returns up to ten of the nodes' warnings.
func (s *stage) warnings() []string {
	var warnings []string
	for _, p := range s.players {
		for _, text := range p.warnings {
			warnings = append(warnings, p.self.ID+": "+text)
		}
	}
	return warnings[max(0, len(warnings)-10):]
}

// event delivers an event to a node, performs the effects and delivers all resulting
// messages.
func (s *stage) event(p *player, e sealedview.Event) {
	s.Helper()
	s.take(p, e)
	for len(s.mail) > 0 {
		l := s.mail[0]
		s.mail = s.mail[1:]
		from, to := s.player(l.from), s.player(l.to)
		if !s.cuts[[2]string{l.from, l.to}] {
			s.take(to, sealedview.Received{From: &from.self, Message: l.message})
		}
	}
}

func (s *stage) take(p *player, e sealedview.Event) {
	s.Helper()
	if p.down {
		return
	}
	effects := slices.Clone(p.Step(s.now, e))
	if s.shadow != nil {
		s.shadow.stepped(p, e, effects)
	}
	for _, effect := range effects {
		switch effect := effect.(type) {
		case sealedview.Send:
			if s.sent != nil {
				s.sent(p.self.ID, effect)
			}
			if s.altered != nil {
				effect.Message = s.altered(effect.Message)
			}
			s.mail = append(s.mail, letter{p.self.ID, effect.To.ID, effect.Message})
		case sealedview.ReadStore:
			s.take(p, s.read(p))
		case sealedview.WriteStore:
			s.take(p, s.write(p, effect))
		case sealedview.CheckExit:
			s.inquired(p, effect.Members)
		case sealedview.Installed:
			s.host(p, effect.View)
		case sealedview.Evicted:
			p.evicted, p.holds = true, false
		case sealedview.Warn:
			p.warnings = append(p.warnings, effect.Text)
		case sealedview.Violated:
			s.Errorf("%s: %s", p.self.ID, effect.Text)
		}
	}
}

// host releases the identity if v assigns it to another member.
func (s *stage) host(p *player, v *sealedview.View) {
	s.Helper()
	if p.holds && s.owner(v) != p.self.ID {
		if p.neverReleases {
			return
		}
		p.holds = false
		if s.shadow != nil {
			s.shadow.take(model.Step{Kind: model.Release, Node: s.shadow.number[p.self.ID]})
		}
	}
	s.take(p, sealedview.Released{View: v.Stamp})
	if self, _ := v.Member(p.self.ID); self.State == sealedview.Leaving {
		s.take(p, sealedview.Drained{})
	}
}

// inquired tells a node which of the members have exited.
func (s *stage) inquired(p *player, members []*sealedview.Member) {
	s.Helper()
	s.inquiries++
	var ended []string
	for _, m := range members {
		if s.dead[m.ID] {
			ended = append(ended, m.ID)
		}
	}
	if len(ended) > 0 {
		s.take(p, sealedview.Exited{Members: ended})
	}
}

var errCut = errors.New("store is unreachable")

func (s *stage) read(p *player) sealedview.Event {
	if s.cuts[[2]string{p.self.ID, "store"}] {
		return sealedview.Read{Sent: s.now, Err: errCut}
	}
	if s.reads != nil {
		s.reads[p.self.ID]++
	}
	r := sealedview.Read{Sent: s.now, View: s.view, Version: s.version, Joiners: slices.Clone(s.joiners), Garbled: s.garbled}
	if s.garbled != nil {
		r.View = nil
	}
	return r
}

func (s *stage) write(p *player, w sealedview.WriteStore) sealedview.Event {
	result := sealedview.WriteResult{Sent: s.now, Nonce: w.View.Nonce}
	if s.failedWrites > 0 {
		s.failedWrites--
		result.Err = errCut
		return result
	}
	cut := [2]string{p.self.ID, "store"}
	if !s.cuts[cut] && s.limit > 0 && s.size(w.View)+w.Padding > s.limit {
		s.rejected++
		s.needed = s.size(w.View) + w.Padding
		result.Err = sealedview.ErrTooLarge
		return result
	}
	if !s.cuts[cut] && w.Version == s.version {
		if err := w.View.Check(); err != nil {
			s.Errorf("%s wrote an invalid record: %v", p.self.ID, err)
		}
		if s.shadow != nil {
			s.shadow.wrote(s.view, w.View)
		}
		s.put(s.known(p.self.ID, w.View))
		s.joiners = slices.DeleteFunc(s.joiners, func(m sealedview.Member) bool { return w.View.Has(m.ID) })
		result.Applied, result.Version = true, s.version
		if s.applied != nil {
			s.applied(p.self.ID)
		}
	}
	if s.cuts[cut] {
		result = sealedview.WriteResult{Sent: s.now, Nonce: w.View.Nonce, Err: errCut}
	}
	return result
}

// size returns the size of v's record in bytes.
func (s *stage) size(v *sealedview.View) int {
	data, err := v.Encode()
	if err != nil {
		s.Errorf("invalid record: %v", err)
	}
	return len(data)
}

// known returns v without the fields that its author's release does not support.
func (s *stage) known(author string, v *sealedview.View) *sealedview.View {
	if !s.dated[author] {
		return v
	}
	w := *v
	w.Stood, w.Why, w.Members = 0, nil, slices.Clone(v.Members)
	for i := range w.Members {
		w.Members[i].Process, w.Members[i].Parent = "", ""
	}
	return &w
}

// put replaces the record without notifying any node.
func (s *stage) put(v *sealedview.View) {
	s.version++
	s.view, s.garbled = v, nil
}

// tell sends a watch notification to every node that can reach the store.
func (s *stage) tell() {
	s.Helper()
	for _, p := range s.players {
		if !s.cuts[[2]string{p.self.ID, "store"}] {
			s.event(p, sealedview.StoreChanged{View: s.view, Joiners: slices.Clone(s.joiners)})
		}
	}
}

// onOneView reports whether all these nodes have installed the stored view and serve.
func (s *stage) onOneView(ids ...string) bool {
	for _, id := range ids {
		p := s.player(id)
		if s.view == nil || p.View() == nil || p.View().Stamp != s.view.Stamp || !s.serves(id) {
			return false
		}
	}
	return true
}
