package memstore

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// A fault describes the faults injected between a node and the store.
type fault struct {
	stalled bool
	failing int           // upcoming calls that fail without effect
	losing  int           // upcoming writes that take effect but report failure
	delay   time.Duration // added to each call
	lag     time.Duration // added to each Wait
}

var (
	errFailed = errors.New("injected fault: the call failed without effect")
	errLost   = errors.New("injected fault: the response was lost")
	errGone   = errors.New("injected fault: the node has crashed")
)

// Stall blocks all traffic between the named nodes and the store until [Store.Heal] is
// called. Calls made in the meantime are queued and take effect on Heal, even if their
// callers have given up. The nodes' join requests eventually expire.
//
// If no node is named, this and the other fault methods apply to all nodes, including
// future ones.
func (s *Store) Stall(nodes ...string) {
	s.inject(nodes, func(f *fault) { f.stalled = true })
}

// FailNext makes the nodes' next calls fail without effect. It does not affect Wait.
func (s *Store) FailNext(calls int, nodes ...string) {
	s.inject(nodes, func(f *fault) { f.failing = calls })
}

// LoseNext makes the nodes' next writes take effect but return an error, so that their
// outcome is unknown to the caller.
func (s *Store) LoseNext(writes int, nodes ...string) {
	s.inject(nodes, func(f *fault) { f.losing = writes })
}

// Delay makes each of the nodes' calls take d. A call takes effect halfway through.
func (s *Store) Delay(d time.Duration, nodes ...string) {
	s.inject(nodes, func(f *fault) { f.delay = d })
}

// Lag delays the nodes' change notifications by d, as a lagging server would.
func (s *Store) Lag(d time.Duration, nodes ...string) {
	s.inject(nodes, func(f *fault) { f.lag = d })
}

// Crash simulates a crash of the nodes. Their calls fail, and their join requests
// eventually expire. Stores opened later under the same names work normally.
func (s *Store) Crash(nodes ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.nodes {
		if len(nodes) == 0 || slices.Contains(nodes, n.name) {
			n.crashed = true
			for _, c := range n.held {
				c.answer(errGone)
			}
			n.held = nil
		}
	}
	s.settle()
	s.notify()
}

// Heal removes all faults from the named nodes. If no node is named, it removes every
// fault.
func (s *Store) Heal(nodes ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(nodes) == 0 {
		clear(s.faults)
	}
	for _, name := range nodes {
		delete(s.faults, name)
	}
	s.settle()
	s.notify()
}

func (s *Store) inject(nodes []string, how func(f *fault)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(nodes) == 0 {
		nodes = []string{""}
	}
	for _, name := range nodes {
		how(s.fault(name))
	}
	s.settle()
	s.notify()
}

func (s *Store) fault(name string) *fault {
	f := s.faults[name]
	if f == nil {
		f = new(fault)
		s.faults[name] = f
	}
	return f
}

// settle applies the current faults to every node.
func (s *Store) settle() {
	for _, n := range slices.Clone(s.nodes) {
		if n.stalled() || n.crashed || n.ended {
			n.scheduleExpiry()
		} else {
			n.revive()
		}
		if n.stalled() {
			continue
		}
		held := n.held
		n.held = nil
		for _, c := range held {
			n.arrive(c)
		}
	}
}

// faults returns the store-wide fault and n's own.
func (n *node) faults() [2]*fault {
	return [2]*fault{n.store.fault(""), n.store.fault(n.name)}
}

func (n *node) stalled() bool {
	f := n.faults()
	return f[0].stalled || f[1].stalled
}

func (n *node) delay() time.Duration {
	f := n.faults()
	return f[0].delay + f[1].delay
}

func (n *node) lag() time.Duration {
	f := n.faults()
	return f[0].lag + f[1].lag
}

// fails reports whether FailNext applies to this call, and counts the call if so.
func (n *node) fails() bool {
	for _, f := range n.faults() {
		if f.failing > 0 {
			f.failing--
			return true
		}
	}
	return false
}

// loses reports whether LoseNext applies to this write, and counts the write if so.
func (n *node) loses() bool {
	for _, f := range n.faults() {
		if f.losing > 0 {
			f.losing--
			return true
		}
	}
	return false
}

// pause waits for d. It returns ctx's error if ctx is done first.
func pause(ctx context.Context, d time.Duration) error {
	if d > 0 && background.Sleep(ctx, d) {
		return nil
	}
	return ctx.Err()
}
