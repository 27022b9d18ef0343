package journal

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file lists the projections of a store, so that any member can measure their lag, even if no member hosts them. A projection
// handles the events of another kind in order, and its checkpoint is the position that it has reached. A checkpoint doesn't say which
// kind that is, and doesn't exist until an event has been handled, so the hosts also store a registration for each projection.

const (
	// ProjectionPrefix begins the name of a projection's kind.
	ProjectionPrefix = "projection-"
	// RegisterKind is the kind of the registrations, whose identities are the kinds of the projections. No member hosts it.
	RegisterKind = "protocluster.projection"
	// registerEvery is the time between attempts to register.
	registerEvery = 20 * time.Second
)

// A Checkpoint is the stored state of a projection.
type Checkpoint struct{ Position uint64 }

type registration struct {
	Source string `json:"source"` // the kind whose events it handles
}

func registrationID(kind string) cluster.Identity {
	return cluster.Identity{Kind: RegisterKind, Identity: kind}
}

// loadState decodes the state of id into v, which it leaves unchanged if there is none.
func loadState[T any](ctx context.Context, store driver.Store, id cluster.Identity, v *T) (driver.Record, error) {
	r, err := store.Load(ctx, id, actor.Token{})
	if err == nil && r.State.JSON != nil {
		err = json.Unmarshal(r.State.JSON, v)
	}
	return r, err
}

// setSource registers the projection kind, or deletes its registration if source is empty.
func setSource(ctx context.Context, store driver.Store, kind, source string) (changed bool, err error) {
	var was registration
	stored, err := loadState(ctx, store, registrationID(kind), &was)
	if err != nil || was.Source == source {
		return false, err
	}
	change := &driver.Change{ID: registrationID(kind), Writer: rand.Uint64N(1 << 63), From: stored.Version, Version: stored.Version + 1}
	if source != "" {
		change.State.Type = 1
		change.State.JSON, err = json.Marshal(registration{source})
		if err != nil {
			return false, err
		}
	}
	err = store.Save(ctx, change)
	return err == nil, err
}

// Register records that the projection kind follows source. It retries until it succeeds or ctx is done.
func Register(ctx context.Context, store driver.Store, kind, source string) {
	for {
		err := storeclient.Once(ctx, storeclient.Timeout, func(ctx context.Context) error {
			_, err := setSource(ctx, store, kind, source)
			return err
		})
		if err == nil || errors.Is(err, driver.ErrRefused) || !background.Sleep(ctx, registerEvery) {
			return
		}
	}
}

// Unregister deletes the registration of kind, and reports whether it had one. The checkpoint stays.
func Unregister(ctx context.Context, store driver.Store, kind string) (bool, error) {
	if !strings.HasPrefix(kind, ProjectionPrefix) {
		return false, nil
	}
	return setSource(ctx, store, kind, "")
}

// Projections describes the registered projections, in order.
func Projections(ctx context.Context, store driver.Store) (all []inspect.Projection, err error) {
	kinds, err := store.Identities(ctx, RegisterKind, "", "", inspect.MaxKinds)
	if err != nil {
		return nil, err
	}

	for _, kind := range kinds {
		if !strings.HasPrefix(kind, ProjectionPrefix) {
			continue
		}
		p, err := describeProjection(ctx, store, kind)
		if err != nil {
			return nil, err
		}
		if p.Source != "" {
			all = append(all, p)
		}
	}
	return all, nil
}

// describeProjection describes a projection. Its Source is empty if it is not registered.
func describeProjection(ctx context.Context, store driver.Store, kind string) (p inspect.Projection, err error) {
	var r registration
	registered, err := loadState(ctx, store, registrationID(kind), &r)
	if err != nil || r.Source == "" {
		return p, err
	}

	var done Checkpoint
	_, err = loadState(ctx, store, cluster.Identity{Kind: kind, Identity: runnerIdentity}, &done)
	if _, unreadable := errors.AsType[*json.UnmarshalTypeError](err); err != nil && !unreadable { // then it has handled nothing
		return p, err
	}

	p = inspect.Projection{Kind: kind, Source: r.Source, Position: done.Position}
	next, err := store.Feed(ctx, r.Source, done.Position, 1)
	for _, e := range next {
		p.Next = inspect.Identity(e.ID)
		p.NextVersion = e.Version
		p.NextPosition = e.Position
		p.Lag = max(time.Since(e.At), 0)
		p.Replays = e.At.Before(registered.Changed)
	}
	return p, err
}
