// Package statefixture holds the fixtures that the tests of several subsystems of package state share.
package statefixture

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// Account is the usual state of the kind "account".
type Account struct {
	Cents int64
	Owner string `json:",omitzero"`
}

// A Deposit asks an account to add to its balance. [Types] registers it.
type Deposit struct{ Cents int64 }

// Visits is a state that is only a count.
type Visits struct{ N int }

// ErrOverdrawn is an error of the application's own.
var ErrOverdrawn = errors.New("overdrawn")

// Ada returns the account that most tests use.
func Ada() cluster.Identity { return cluster.Identity{Kind: "account", Identity: "ada"} }

// Types lets the nodes send a [Deposit] to each other.
func Types() testkit.ClusterOption {
	return testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
		d := *c
		d.Remote = c.Remote.With(remote.WithTypes(&Deposit{}))
		return &d
	})
}

// Warnings makes the nodes write warnings and errors to log.
func Warnings(log *bytes.Buffer) testkit.ClusterOption {
	return testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn})))
}

// MakeDeposit sends a [Deposit] to [Ada], and returns the balance.
func MakeDeposit(t *testing.T, n *testkit.Node, cents int64) int64 {
	t.Helper()
	balance, err := cluster.Request[int64](t.Context(), n.Cluster, Ada(), &Deposit{cents})
	must(t, err)
	return balance
}

// Record returns what s has stored for id.
func Record(t *testing.T, s state.Store, id cluster.Identity) driver.Record {
	t.Helper()
	r, err := s.Load(t.Context(), id, actor.Token{})
	must(t, err)
	return r
}

// Work waits until d has passed or ctx is done.
func Work(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// A Script drives [Ada] on a cluster with one member.
type Script struct {
	*testing.T

	Node *testkit.Node
}

// RunScript runs f on a new cluster that hosts kinds.
func RunScript(t *testing.T, f func(s Script), kinds ...cluster.Kind) {
	t.Helper()
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) { f(Script{t, c.Node(0)}) }, testkit.WithKinds(kinds...))
}

// Try has the actor run f, and returns the request's error.
func (s Script) Try(f Step, opts ...cluster.CallOption) error {
	_, err := cluster.Request[any](s.Context(), s.Node.Cluster, Ada(), f, opts...)
	return err
}

// Do has the actor run f, and ends the test if the request fails.
func (s Script) Do(f Step) {
	s.Helper()
	must(s.T, s.Try(f))
}

// Ask sends command to the actor, and returns its reply.
func (s Script) Ask(command string, opts ...cluster.CallOption) (int64, error) {
	return cluster.Request[int64](s.Context(), s.Node.Cluster, Ada(), command, opts...)
}

// WantCents checks the balance of the actor's [Account].
func (s Script) WantCents(want int64) {
	s.Helper()
	s.Do(func(ctx actor.Context) {
		if got := state.Of[Account](ctx).Cents; got != want {
			s.Errorf("Cents = %d, want %d", got, want)
		}
	})
}

// Deactivate waits until the actor has been deactivated.
func (s Script) Deactivate() { testkit.Advance(8 * time.Second) }

// A Step is a message that a [Scripted] actor runs as its handler. It cannot be sent to another node.
type Step func(ctx actor.Context)

// AddCent is a [Step] that adds a cent to an [Account].
func AddCent(ctx actor.Context) { state.Of[Account](ctx).Cents++ }

// RemindIn returns a step that sets the reminder "it".
func RemindIn(d time.Duration) Step {
	return func(ctx actor.Context) { state.Remind(ctx, state.Reminder{Name: "it", At: time.Now().Add(d)}) }
}

// Scripted returns the kind "account", which runs each step it receives and passes other
// messages to handle, if that is not nil. It is deactivated after three idle seconds.
func Scripted(handle Step, opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromFunc(func(ctx actor.Context) {
		if f, ok := ctx.Message().(Step); ok {
			f(ctx)
			ctx.Respond(true)
		} else if handle != nil {
			handle(ctx)
		}
	}), append(opts, cluster.WithIdleTimeout(3*time.Second))...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
