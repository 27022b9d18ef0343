// Package program holds the settings behind service.Option. It is a separate package so that
// the member command can use settings that package service does not export.
//
// The package starts no goroutines.
package program

import (
	"context"
	"flag"
	"io"
	"log/slog"
	"net/http"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Program describes a program that package service runs.
type Program struct {
	Name    string
	Kinds   func(state.Store) []cluster.Kind
	Flags   []func(*flag.FlagSet)
	Routes  []func(*http.ServeMux, *cluster.Cluster)
	Cluster []cluster.Option
	Gateway []gateway.Option

	// Defaults holds entries of the form -name=value, which replace the flags' default values.
	Defaults []string

	Args           []string
	Getenv         func(string) string
	Stdout, Stderr io.Writer

	// Member is nil except in the member command, which has no default store or API port
	// and chooses its own kinds.
	Member Member
}

// Member is the part of the member command that other services don't have.
type Member interface {
	// Kinds returns the kinds to host, or an error if the command's own flags are invalid.
	// The store is nil without -store.
	Kinds(store state.Store) ([]cluster.Kind, error)
	// Chapter4 returns the lookup that the learner wrote, and a function that adapts kinds
	// to it.
	Chapter4() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error)
	// Load returns the value of -load. If it is positive, the node is a client.
	Load() int
	// RunClient calls connect, and uses node as a client until ctx is done.
	RunClient(ctx context.Context, node *cluster.Cluster, connect func() error, logger *slog.Logger) error
}

// List splits a comma-separated list, trimming spaces and dropping empty items.
func List(s string) []string {
	var items []string
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
