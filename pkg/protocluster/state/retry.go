package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

// A RetryPolicy says how a kind retries the posted calls that fail in its handlers. See [WithRetries].
type RetryPolicy struct {
	// For is how long to keep trying after a call's first failure. The first attempt that begins later is the
	// last, and the call is parked if that fails too. It has no default, and must be positive.
	For time.Duration
	// MaxDelay is the longest delay between two attempts. It must be at least a second. Zero means ten minutes.
	MaxDelay time.Duration
}

// WithRetries sets the retry policy for the posted calls that a kind receives. If methods are given, such as
// shoppb.OrderGrainChargeMethod, it applies only to those, and takes precedence over a policy without methods. It
// must follow [Durable], [Keep] or [KeepJournal], and cannot be combined with Type.Manual. By default, a call is parked
// after ten attempts, which take about four minutes, and with [Edition2026] after a week. Only in an edition does the policy also
// apply to scheduled calls, as do [FailingFor] and [RetryAfter].
//
// The delay begins at a second and roughly doubles, with jitter. However large the backlog, a member retries
// five calls of a method per second while they fail, after a first burst, and speeds up gradually once they succeed. A call
// that has to wait for that skips an attempt. While other calls of the method succeed, a call's first three retries are
// exempt, so that one destination's backlog doesn't starve them. To limit first attempts too, use [WithLimit].
func WithRetries(p RetryPolicy, methods ...string) cluster.KindOption {
	p.MaxDelay = cmp.Or(p.MaxDelay, 10*time.Minute)
	return keeperOption("WithRetries", func(kind *cluster.Kind, k *keeper) error {
		switch {
		case p.For <= 0:
			return errors.New("RetryPolicy.For must be positive; set it to the longest outage to outlast, such as 7 * 24 * time.Hour")
		case p.MaxDelay < minRetryDelay:
			return fmt.Errorf("RetryPolicy.MaxDelay is %v; use at least a second, or 0 for ten minutes", p.MaxDelay)
		case len(methods) == 0:
			k.retries.all = p
		case k.retries.byMethod == nil:
			k.retries.byMethod = make(map[string]RetryPolicy)
		}
		known, _ := kind.Props.Value(grains.Methods{}).([]string)
		for _, method := range methods {
			if !slices.Contains(known, method) {
				return fmt.Errorf("it has no method %q; pass one of its generated constants", method)
			}
			k.retries.byMethod[method] = p
		}
		return nil
	})
}

// FailingFor returns how long the posted call that is being handled had been failing when this attempt began. It returns zero
// in the first attempt, and for any other message. A handler that has waited long enough can record the failure, post
// the calls that compensate for it, and return nil.
func FailingFor(ctx context.Context) time.Duration {
	d, _ := ctx.Value(failingKey{}).(time.Duration)
	return d
}

type failingKey struct{}

// RetryAfter marks err as a failure after which a posted call must not be retried for d, as a provider's Retry-After
// header may ask. The usual backoff is added, so that calls don't return together. The delay may exceed
// RetryPolicy.MaxDelay, and is limited to a day. For any other message, the mark has no effect. RetryAfter returns nil if
// err is nil.
func RetryAfter(err error, d time.Duration) error {
	if err == nil {
		return nil
	}
	return &delayError{err, min(max(d, 0), 24*time.Hour)}
}

type delayError struct {
	error

	delay time.Duration
}

func (e *delayError) Unwrap() error { return e.error }

// retries holds the retry policies of a kind. The zero RetryPolicy stands for the default.
type retries struct {
	all      RetryPolicy
	byMethod map[string]RetryPolicy
	budgets  sync.Map // *retryBudget by method
}

func (r *retries) policy(method string) RetryPolicy { return cmp.Or(r.byMethod[method], r.all) }

// budget returns the budget that the retries of a method draw on, or nil if they are not limited.
func (r *retries) budget(method string) *retryBudget {
	if r.policy(method).For == 0 {
		return nil
	}
	b, ok := r.budgets.Load(method)
	if !ok {
		b, _ = r.budgets.LoadOrStore(method, new(retryBudget))
	}
	return b.(*retryBudget)
}

// delay returns the backoff of a call that has been failing since the given time. It depends on that time rather
// than on the number of attempts, so it also grows while attempts are skipped.
func (p RetryPolicy) delay(since time.Time) time.Duration {
	return backoff.Half(min(max(time.Since(since), minRetryDelay), p.MaxDelay))
}

// Time adds retriesPerSecond tokens to a budget, up to retryBurst. Successes add more, up to maxRetryTokens.
const retriesPerSecond, retryBurst, maxRetryTokens = 5, 20, 200

// A call is young while it has failed at most youngAttempts times, within youngFor. A method counts as partly healthy
// for healthyFor after a success.
const youngAttempts, youngFor, healthyFor = 3, time.Minute, 10 * time.Minute

func (p *posted) isYoung() bool { return p.Attempts <= youngAttempts && p.failingFor < youngFor }

// A retryBudget limits the retries of one method. Each costs a token, and one that succeeds earns two, so the rate
// stays low during an outage and then grows as in TCP's slow start. While the method is partly healthy, young calls retry
// for free, because the budget may be spent on another destination's backlog. It is safe for concurrent use.
type retryBudget struct {
	mu     sync.Mutex
	tokens float64   // invariant: 0 <= tokens <= maxRetryTokens
	filled time.Time // when time last added tokens
	worked time.Time // when a call last succeeded
}

// take pays for a retry, and reports whether it could.
func (b *retryBudget) take(young bool) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if young && time.Since(b.worked) < healthyFor {
		return true
	}
	earned := time.Since(b.filled).Seconds() * retriesPerSecond
	b.tokens = max(b.tokens, min(b.tokens+earned, retryBurst))
	b.filled = time.Now()
	if b.tokens < 1 {
		return false
	}
	b.tokens--
	return true
}

func (b *retryBudget) succeeded(retry bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.worked = time.Now(); retry {
		b.tokens = min(b.tokens+2, maxRetryTokens)
	}
}
