//go:build integration

package integration_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

// running is a load in progress.
type running struct {
	load

	node  *node
	end   context.CancelFunc
	users sync.WaitGroup

	mu    sync.Mutex
	asked map[string]int // number of reads and writes per identity
	total loadResult
}

// start starts generating load in the background.
func (n *node) start(ctx context.Context, l load) *running {
	ctx, cancel := context.WithCancel(ctx)
	r := &running{load: l, node: n, end: cancel, asked: make(map[string]int)}
	for i := range l.Users {
		rng := rand.New(rand.NewPCG(l.Seed, uint64(i)))
		r.users.Go(func() {
			for ctx.Err() == nil {
				r.request(context.WithoutCancel(ctx), rng, i)
				background.Sleep(ctx, time.Duration(rng.ExpFloat64()*float64(l.Pause)))
			}
		})
	}
	return r
}

// stop waits for every user to finish its current request and returns the totals.
func (r *running) stop() *loadResult {
	r.end()
	r.users.Wait()
	return &r.total
}

// request sends one request on behalf of user.
func (r *running) request(ctx context.Context, rng *rand.Rand, user int) {
	o := checker.Operation{Client: user, Verb: checker.Burn, Value: r.Burn,
		Identity: r.pick(rng, user)}
	if r.Burn == 0 {
		o.Verb = r.verb(rng, o.Identity)
		o.Value = 1 + rng.Int64N(1<<50) // unique with high probability
	}
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	var options []cluster.CallOption
	if r.Retry {
		options = append(options, cluster.Idempotent())
	}
	r.node.operate(ctx, &o, options...)
	if o.Verb != checker.Burn {
		_ = r.node.reporter.Complete(o) // this fails only if the test has exited
	}
	r.count(o)
}

// pick returns one of the identities assigned to user. Users have separate identities so
// that one unavailable identity cannot block them all.
func (r *running) pick(rng *rand.Rand, user int) string {
	own := max(1, len(r.Identities)/r.Users)
	return r.Identities[(user+rng.IntN(own)*r.Users)%len(r.Identities)]
}

// verb picks a random request type, limiting the number of reads and writes per identity.
func (r *running) verb(rng *rand.Rand, identity string) checker.Verb {
	verb := [...]checker.Verb{checker.Count, checker.Read, checker.Write}[rng.IntN(3)]
	r.mu.Lock()
	defer r.mu.Unlock()
	if verb != checker.Count && r.asked[identity] == r.MaxOps {
		return checker.Count
	} else if verb != checker.Count {
		r.asked[identity]++
	}
	return verb
}

func (r *running) count(o checker.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch o.Outcome {
	case checker.Answered:
		r.total.Answered++
		r.total.Latencies = append(r.total.Latencies, o.Received-o.Sent)
	case checker.NotExecuted:
		r.total.NotExecuted++
	case checker.Refused:
		r.total.Refused++
	case checker.Unknown:
		r.total.Unknown++
	}
}

// operate sends the request described by o and records its outcome in o.
func (n *node) operate(ctx context.Context, o *checker.Operation, options ...cluster.CallOption) {
	id := cluster.Identity{Kind: probeKind, Identity: o.Identity}
	o.Sent = checker.Now()
	answer, err := cluster.Request[*probeReply](ctx, n.cluster, id, &probeRequest{o.Verb, o.Value}, options...)
	o.Received = checker.Now()
	switch {
	case err == nil && answer.Activation.Identity != o.Identity:
		o.Outcome, o.Error = checker.Misrouted, answer.Activation.String()+" of "+answer.Activation.Identity+" answered"
	case err == nil:
		o.Activation, o.Value, o.Error = answer.Activation, answer.Value, answer.Fault
		o.Outcome = checker.Answered
		if answer.Stale {
			o.Outcome = checker.Refused
		} else if answer.Fault != "" {
			o.Outcome = checker.Unknown
		}
	case errors.Is(err, actor.ErrNotDelivered):
		o.Outcome, o.Error = checker.NotExecuted, err.Error()
	default:
		o.Outcome, o.Error = checker.Unknown, err.Error()
	}
}

// sweep sends a request to all identities concurrently, retrying each until it responds.
func (n *node) sweep(ctx context.Context, s sweep) *sweepResult {
	ctx, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	var mu sync.Mutex
	result := &sweepResult{Activations: make(map[string]string), Errors: make(map[string]string)}
	var asking sync.WaitGroup
	for _, identity := range s.Identities {
		asking.Go(func() {
			o := checker.Operation{Verb: checker.Count,
				Identity: identity}
			for n.operate(ctx, &o, cluster.Idempotent()); o.Outcome != checker.Answered && ctx.Err() == nil; {
				n.operate(ctx, &o, cluster.Idempotent())
			}
			mu.Lock()
			defer mu.Unlock()
			if o.Outcome != checker.Answered {
				result.Errors[identity] = o.Error
				return
			}
			result.Activations[identity] = o.Name
			result.Last = max(result.Last, o.Received)
		})
	}
	asking.Wait()
	return result
}
