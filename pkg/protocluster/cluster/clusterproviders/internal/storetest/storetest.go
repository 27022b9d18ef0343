// Package storetest provides helpers for testing view stores: a minimal node, a log
// recorder, and network links with faults.
package storetest

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// Member returns the member that every Node represents.
func Member() cluster.Member {
	return cluster.Member{ID: "m-1", Address: "10.0.0.1:8090", Kinds: []string{"cart", "user"}, Status: cluster.Up}
}

// Node is a minimal [cluster.Node], sufficient for opening a store.
type Node struct {
	Name     string // the cluster name
	IsClient bool
	Over     remote.Network
	Log      *Journal
}

var _ cluster.Node = Node{}

// ClusterName returns Name.
func (n Node) ClusterName() string { return n.Name }

// Self returns Member.
func (n Node) Self() cluster.Member { return Member() }

// Client returns IsClient.
func (n Node) Client() bool { return n.IsClient }

// Strict returns false.
func (n Node) Strict() bool { return false }

// Changed returns nil.
func (n Node) Changed() <-chan struct{} { return nil }

// Report does nothing.
func (n Node) Report([]cluster.Member) {}

// Network returns Over.
func (n Node) Network() remote.Network { return n.Over }

// Logger returns a logger that writes to Log.
func (n Node) Logger() *slog.Logger { return slog.New(slog.NewTextHandler(n.Log, nil)) }

// A Journal records log output. It is safe for concurrent use.
type Journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write implements [io.Writer].
func (j *Journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(p)
}

// String returns everything logged so far.
func (j *Journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// Lines returns the number of lines that contain words.
func (j *Journal) Lines(words string) int {
	n := 0
	for line := range strings.Lines(j.String()) {
		if strings.Contains(line, words) {
			n++
		}
	}
	return n
}

// Links returns a function that creates each node's Link on first use and returns the
// same Link afterward.
func Links(network func(node int) remote.Network) func(node int) *consultest.Link {
	all := map[int]*consultest.Link{}
	return func(node int) *consultest.Link {
		if all[node] == nil {
			all[node] = &consultest.Link{Network: network(node)}
		}
		return all[node]
	}
}
