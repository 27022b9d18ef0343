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
	Name         string
	Kinds        func(state.Store) []cluster.Kind
	Flags        []func(*flag.FlagSet)
	Routes       []func(*http.ServeMux, *cluster.Cluster)
	Cluster      []cluster.Option
	Gateway      []gateway.Option
	GatewayFuncs []func(*cluster.Cluster, state.Store) []gateway.Option

	// DatabasePassword supplies the password of each connection to PostgreSQL. It may be nil.
	DatabasePassword func(ctx context.Context, address, user string) (string, error)

	// Defaults holds entries of the form -name=value, which replace the flags' default values.
	Defaults []string

	Args           []string
	Getenv         func(string) string
	Stdout, Stderr io.Writer
	// OwnsProcess is set by service.Main. It allows settings that affect the whole process.
	OwnsProcess bool

	// Host, if set, replaces Kinds for a program whose flags choose its kinds. Such a program has no default
	// store or API port, so the store is nil without -store.
	Host func(store state.Store) ([]cluster.Kind, error)
	// ClusterName is the default of -cluster in such a program.
	ClusterName string
	// Lookups adds values of -lookup.
	Lookups map[string]Lookup
	// Client, if set, lets the program's flags make the node a client instead of a member.
	Client *Client
}

// A Lookup returns an identity lookup, and a function that adapts kinds to it.
type Lookup func() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error)

// A Client is a mode in which a program calls the cluster without hosting anything.
type Client struct {
	// Usage is the mode's line in the output of -help.
	Usage string
	// Flag returns the flag that selects the mode as it was given, such as "-load 3", or "" if it wasn't.
	Flag func() string
	// Run calls connect, and uses node until ctx is done.
	Run func(ctx context.Context, node *cluster.Cluster, connect func() error, logger *slog.Logger) error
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
