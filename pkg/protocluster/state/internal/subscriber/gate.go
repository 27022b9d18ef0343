// Package subscriber keeps publications from bringing an erased grain back. Their senders can't: a publication may already be in the
// mailbox when the erasure runs, or on a member that is cut off. The package starts no goroutines.
package subscriber

import (
	"context"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/subscriptions"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storecall"
)

// A Gate drops the publications of the subscriptions that an erasure has ended. Only its activation's actor may use it.
type Gate struct {
	client *storecall.Client

	mayBeErased bool                 // the activation has erased the grain, or has loaded a record that an erasure may have left
	confirmed   []subscriptions.Mark // the topics to which the grain has been found to subscribe since then
	dormant     bool
}

// A starter is the value of grains.ActivationKey.
type starter interface{ FirstParked() actor.Envelope }

// Dormant reports whether only a dropped publication has started the activation. It must then run no handler, since even that of
// *actor.Started could save a state or subscribe again. All other messages are left to the next activation.
func (g *Gate) Dormant() bool { return g.dormant }

// NoteErasure makes the next publication of each topic depend on its subscription.
func (g *Gate) NoteErasure() { g.mayBeErased, g.confirmed = true, nil }

// Start decides whether the activation is dormant, which it also is after an error.
func (g *Gate) Start(ctx actor.Context, client *storecall.Client, mayBeErased bool) error {
	g.client, g.mayBeErased = client, mayBeErased
	if !mayBeErased {
		return nil
	}

	unwanted, err := g.isUnwanted(ctx, ctx.Value(grains.ActivationKey{}).(starter).FirstParked())
	g.dormant = unwanted || err != nil
	return err
}

// Admits reports whether the activation should handle the message of ctx. Otherwise it has been dropped, or left to the next one.
func (g *Gate) Admits(ctx actor.Context) bool {
	if !g.mayBeErased {
		return true
	}

	unwanted, err := g.isUnwanted(storecall.UntilAnswered(ctx), ctx.Envelope())
	switch {
	case unwanted && g.dormant:
		ctx.Poison(ctx.Self()) // after the publications that are queued
	case unwanted:
	case err != nil || g.dormant:
		actor.Internal(bridge.Key{}).HandleNext(ctx, []actor.Envelope{ctx.Envelope()})
		ctx.Stop(ctx.Self())
	default:
		return true
	}
	return false
}

// isUnwanted reports whether e is a publication whose subscription has ended. It doesn't remember that one has, because any node may
// subscribe the grain again.
func (g *Gate) isUnwanted(ctx context.Context, e actor.Envelope) (bool, error) {
	if e.Meta == nil || e.Sender != nil {
		return false, nil
	}
	topic := subscriptions.Mark(e.Meta.Header[grains.TopicHeader])
	if topic == "" || slices.Contains(g.confirmed, topic) {
		return false, nil
	}

	var status subscriptions.Status
	err := g.client.Read(ctx, func(ctx context.Context) (err error) {
		status, err = subscriptions.StatusIn(ctx, g.client.Store, topic, g.client.ID())
		return err
	})
	if err != nil {
		return false, err
	}

	ended, err := subscriptions.HasEnded(ctx, g.client.Node(), topic, g.client.ID(), status)
	if err == nil && !ended {
		g.confirmed = append(g.confirmed, topic)
	}
	return ended, err
}
