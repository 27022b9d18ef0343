package storetest

import (
	"context"
	"log/slog"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file opens the membership view that a store can keep for a cluster, without starting a member.

// A ViewHolder is a store that can also keep the membership view.
type ViewHolder interface {
	Provider(ctx context.Context) (cluster.ViewStore, error)
}

// OpenView opens a member's connection to the view of the cluster "shop", until the test ends.
func OpenView(t testing.TB, s ViewHolder) cluster.Store {
	t.Helper()
	provider, err := s.Provider(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	view, err := provider.OpenStore(member{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = view.Close(context.WithoutCancel(t.Context())) })
	return view
}

// member implements the part of [cluster.Node] that opening a store needs.
type member struct{ cluster.Node }

func (member) ClusterName() string  { return "shop" }
func (member) Client() bool         { return false }
func (member) Logger() *slog.Logger { return slog.New(slog.DiscardHandler) }
