package automanaged

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// seedCooldown is how long to skip a seed that responded but is not a member. Such a seed is a
// member under a different address.
const seedCooldown = 15 * time.Second

// A target is one resolved address of a seed, or the error from resolving it.
type target struct {
	seed string
	at   netip.AddrPort
	err  error
}

// enter joins the cluster. A node may be the first member if it listens on a seed or if
// there are no seeds. Any other node must be admitted by a seed, and retries in case the
// seed is still starting.
func (s *session) enter(ctx context.Context) error {
	start := time.Now()
	for pause := s.config.JoinRetry / 16; ; pause = min(2*pause, s.config.JoinRetry) {
		targets, founder := s.absent(ctx)
		attempts := s.join(ctx, targets)
		strangers := 0
		for _, a := range attempts {
			if _, ok := errors.AsType[*foreignClusterError](a.Err); ok {
				strangers++
			}
		}
		_, others := s.roster.endpoints()
		waited := time.Since(start)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case others > 0, founder && strangers == 0:
			return nil
		case strangers > 0 && strangers == len(attempts), waited >= s.config.JoinTimeout:
			return &JoinError{Cluster: s.node.ClusterName(), Waited: waited, Attempts: attempts}
		}
		background.Sleep(ctx, pause)
	}
}

// absent returns the seed addresses that are not members, and reports whether this node
// may start a new cluster.
func (s *session) absent(ctx context.Context) (targets []target, founder bool) {
	present, _ := s.roster.endpoints()
	seeds := s.config.Seeds
	if s.provider.lease != nil {
		seeds = s.provider.leases.of(s.node.ClusterName())
	}
	founder = s.leases() || len(seeds) == 0
	for _, seed := range seeds {
		addresses, err := resolve(ctx, s.node.Network(), seed)
		if err != nil {
			targets = append(targets, target{seed: seed, err: err})
		}
		for _, a := range addresses {
			founder = founder || a == s.transport.advertise
			if !present[a] {
				targets = append(targets, target{seed: seed, at: a})
			}
		}
	}
	return targets, founder && !s.node.Client()
}

// join contacts all targets concurrently. It returns nil as soon as one admits the node,
// and otherwise the result of each attempt. Attempts still in flight are tracked by
// s.tasks.
func (s *session) join(ctx context.Context, targets []target) []Attempt {
	attempts := make([]Attempt, len(targets))
	done := make(chan int, len(targets))
	for i, to := range targets {
		s.tasks.Go(func() {
			attempts[i] = Attempt{to.seed, s.call(to)}
			done <- i
		})
	}
	for range targets {
		select {
		case i := <-done:
			if attempts[i].Err == nil {
				return nil
			}
		case <-ctx.Done():
			return nil
		}
	}
	return attempts
}

// A foreignClusterError reports that a seed belongs to another cluster.
type foreignClusterError struct{ text string }

func (e *foreignClusterError) Error() string { return e.text }

// call exchanges state with a target. Afterward, each side knows every node that the
// other knew.
func (s *session) call(to target) error {
	if to.err != nil {
		return to.err
	}
	if _, err := s.list.Join([]string{to.at.String()}); err != nil {
		return explain(err, s.node.ClusterName())
	}
	if _, others := s.roster.endpoints(); others == 0 {
		return errors.New("the address leads back to this node")
	}
	return nil
}

// explain turns memberlist's multiline error into a short, readable one.
func explain(err error, name string) error {
	text := strings.Join(strings.Fields(err.Error()), " ")
	if _, after, ok := strings.Cut(text, "failed to join "); ok {
		_, text, _ = strings.Cut(after, ": ")
	}
	if len(text) > 300 {
		text = text[:300]
	}
	if _, after, ok := strings.Cut(text, foreign); ok {
		return &foreignClusterError{fmt.Sprintf("%s%s, this node to %q", foreign, after, name)}
	}
	if text == "EOF" || strings.HasSuffix(text, "connection reset by peer") {
		text += ": the peer closed the connection; it may not be a membership endpoint, or it may belong to another " +
			"cluster that has a SecretKey"
	}
	return errors.New(text)
}

// rejoin keeps contacting seeds that are not members until ctx is done. They may have
// started later, or be across a partition, which memberlist would never retry.
func (s *session) rejoin(ctx context.Context) {
	called := map[netip.AddrPort]time.Time{}
	for {
		jitter := time.Duration(rand.Int64N(int64(s.config.JoinRetry)/4 + 1))
		if !background.Sleep(ctx, s.config.JoinRetry+jitter) {
			return
		}
		targets, _ := s.absent(ctx)
		maps.DeleteFunc(called, func(_ netip.AddrPort, at time.Time) bool { return time.Since(at) >= seedCooldown })
		for _, to := range targets {
			if _, resting := called[to.at]; resting {
				continue
			}
			switch err := s.call(to); {
			case err == nil:
				// a member must be contacted again as soon as it disappears
				if present, _ := s.roster.endpoints(); !present[to.at] {
					called[to.at] = time.Now()
				}
			case ctx.Err() != nil:
				return
			default:
				s.log.Debug("automanaged: failed to contact a seed", "seed", to.seed, "error", err)
			}
		}
	}
}
