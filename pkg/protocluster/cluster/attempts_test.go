package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A failingLookup fails each lookup with the next of its errors, and then keeps returning the last.
type failingLookup struct {
	errs  []error
	times []time.Time // of the lookups
}

func (l *failingLookup) Bind(cluster.Host) (cluster.Locator, error) { return l, nil }
func (l *failingLookup) Update(*cluster.View)                       {}
func (l *failingLookup) Close(context.Context) error                { return nil }

func (l *failingLookup) Serve(ctx context.Context, id cluster.Identity) (*actor.PID, error) {
	return l.Locate(ctx, id)
}

func (l *failingLookup) Locate(context.Context, cluster.Identity) (*actor.PID, error) {
	l.times = append(l.times, time.Now())
	return nil, l.errs[min(len(l.times), len(l.errs))-1]
}

// request makes a request to id on a cluster that uses l. It returns the error, and the time at which the request ended.
func (l *failingLookup) request(t *testing.T, id cluster.Identity, newContext func(*testing.T) context.Context) (failed *cluster.RequestError, ended time.Time) {
	t.Helper()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		testkit.Advance(time.Minute) // a change of the view would cut a backoff short
		_, err := cluster.Request[any](newContext(t), c.Node(0).Cluster, id, "x")
		require.ErrorAs(t, err, &failed)
		ended = time.Now()
	}, testkit.WithLookup(l))
	return failed, ended
}

func timeoutOf(d time.Duration) func(*testing.T) context.Context {
	return func(t *testing.T) context.Context { return within(t, d) }
}

// A refusal is a failed attempt on the member at address, which may be repeated after a second.
type refusal struct{ address, text string }

func (r refusal) Error() string { return r.text }

func (r refusal) Unwrap() []error {
	return []error{&cluster.UnansweredError{Member: cluster.Member{Address: r.address}}, retryAfter(time.Second)}
}

func retryAfter(d time.Duration) error {
	return &actor.RejectedError{Reason: actor.ErrNoActor, RetryAfter: d}
}

func TestRequestError_MergesEqualAttempts(t *testing.T) {
	l := failingLookup{errs: []error{refusal{"a:1", "full"}, refusal{"a:1", "full"}, errors.New("gone")}}
	failed, _ := l.request(t, user("1"), timeoutOf(time.Hour))
	assert.Len(t, failed.Attempts, 2)
	assert.EqualError(t, failed,
		"cluster: request to user/1 not delivered: gone; attempts: a:1 (2 times from 0s to 1s: full), lookup (at 2s)")
}

func TestRequestError_KeepsTheLastAttempts(t *testing.T) {
	var l failingLookup
	for i := range 99 {
		l.errs = append(l.errs, refusal{"a:1", fmt.Sprint(i)})
	}
	l.errs = append(l.errs, errors.New("99"))
	failed, _ := l.request(t, user("1"), timeoutOf(time.Hour))
	require.Len(t, failed.Attempts, 16)
	assert.EqualError(t, failed.Attempts[0].Err, "84")
	assert.EqualError(t, failed.Attempts[15].Err, "99")
}

// A call with the kind and identity swapped fails immediately. A call to a kind whose
// only host is still joining is retried, even if its identity is the name of a kind.
func TestRequestError_WaitsForAHostThatJoins(t *testing.T) {
	members := []cluster.Member{{ID: "a", Kinds: []string{"user"}, Status: cluster.Up}, {ID: "b", Kinds: []string{"stats"}, Status: cluster.Joining}}
	for id, want := range map[cluster.Identity]bool{
		{Kind: "stats", Identity: "user"}: true, {Kind: "42", Identity: "user"}: false, {Kind: "42", Identity: "43"}: true,
	} {
		l := failingLookup{errs: []error{&cluster.NoHostError{ID: id, Members: members}}}
		failed, _ := l.request(t, id, timeoutOf(time.Second))
		assert.Equal(t, want, errors.Is(failed, context.DeadlineExceeded), "whether the request to %s waits: %v", id, failed)
	}
}

func TestRequest_BacksOff(t *testing.T) {
	const ms = time.Millisecond
	for _, row := range []struct {
		name        string
		tries       int
		err         error
		least, most time.Duration
	}{
		{"first attempt", 1, actor.ErrNoActor, 2500 * time.Microsecond, 5 * ms},
		{"fourth attempt", 4, actor.ErrNoActor, 20 * ms, 40 * ms},
		{"maximum backoff", 100, actor.ErrNoActor, 125 * ms, 250 * ms},
		{"RetryAfter is honored", 1, fmt.Errorf("busy: %w", retryAfter(time.Minute)), time.Minute, time.Minute},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := failingLookup{errs: append(slices.Repeat([]error{row.err}, row.tries), errors.New("gone"))}
			_, ended := l.request(t, user("1"), timeoutOf(time.Hour))
			require.Len(t, l.times, row.tries+1)
			last := l.times[row.tries-1]
			assert.WithinRange(t, ended, last.Add(row.least), last.Add(row.most))
		})
	}
}

func TestRequest_EndsABackoffWithItsContext(t *testing.T) {
	for cause, newContext := range map[error]func(*testing.T) context.Context{
		context.DeadlineExceeded: timeoutOf(time.Second),
		context.Canceled: func(t *testing.T) context.Context {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			return ctx
		},
	} {
		l := failingLookup{errs: []error{retryAfter(time.Minute)}}
		failed, _ := l.request(t, user("1"), newContext)
		require.ErrorIs(t, failed, cause)
		assert.Equal(t, time.Second, failed.After)
	}
}

func TestRequest_EndsABackoffAtTheRequestTimeout(t *testing.T) {
	l := failingLookup{errs: []error{retryAfter(time.Minute)}}
	failed, _ := l.request(t, user("1"), (*testing.T).Context)
	require.ErrorIs(t, failed, context.DeadlineExceeded)
	assert.Equal(t, 5*time.Second, failed.After)
}
