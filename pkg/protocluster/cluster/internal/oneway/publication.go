package oneway

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/window"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// This file keeps a removed member from delivering the publications of its topics, which have since published newer ones elsewhere.
// Until the member learns of its removal, the hosts refuse them. From then on they are revoked, and it sends placeholders instead.
// The ack on each placeholder shows whether the host had already taken the publication, so the window needs no rule for this.

func isPublication(e actor.Envelope) bool {
	return e.Meta != nil && e.Meta.Header[grains.TopicHeader] != ""
}

// termOf returns the term of the topic that sends e with ctx, or zero if e is not from a topic on this node.
func termOf(ctx context.Context, e actor.Envelope) (term uint64) {
	if isPublication(e) {
		term, _ = ctx.Value(grains.TermKey{}).(uint64)
	}
	return term
}

func (s *Sender) isRevoked(p *wire.EncodedMessage) bool {
	return p.Term != 0 && p.Term != s.Roster.Term()
}

// countRevoked counts and logs the revoked publications among rejected, and returns the other messages.
func (s *Sender) countRevoked(rejected []window.Rejection[*wire.EncodedMessage]) []window.Rejection[*wire.EncodedMessage] {
	others := slices.DeleteFunc(rejected, func(r window.Rejection[*wire.EncodedMessage]) bool { return s.isRevoked(r.Message) })
	n := len(rejected) - len(others)
	s.Missed.Add(uint64(n))
	if n > 0 && s.warnedDropped.Allow(warnInterval) {
		s.System.Logger().Warn("cluster: dropped publications, because this member has lost their topics by its removal", "count", n)
	}
	return others
}

// Unconfirmed returns a function that reports whether the sender still holds any of the messages that it has for id now.
func (s *Sender) Unconfirmed(id identity) func() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	mark := s.window.Seq()

	return func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.window.HasUnacked(key{id: id}, mark)
	}
}
