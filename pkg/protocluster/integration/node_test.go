//go:build integration

package integration_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/pprof"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/faultnet"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// nodeConfig configures a node process.
type nodeConfig struct {
	Cluster string
	Process string // a name that is never reused within a test
	Host    string // a member's listen host; empty for a client
	Port    int
	Place   place
	Bind    string // the provider's address in an eventual cluster
	Seed    string
	Checker string
	Parent  bool   // run under a parent process, which reports this process's exit
	StateDB string // location of the state store, or "" for none
}

// Timeouts for joining and leaving the cluster.
const (
	joinTimeout  = 2 * time.Minute
	leaveTimeout = 10 * time.Second
)

// node is the state of a member or client process.
type node struct {
	config   nodeConfig
	network  *faultnet.Network
	reporter *checker.Reporter
	cluster  *cluster.Cluster

	mu      sync.Mutex
	answers *json.Encoder
	running *running // the current load, or nil
}

// runNode joins the cluster, executes commands until ctx is done, and leaves. The process
// exits immediately if the test exits.
func runNode(ctx context.Context, config nodeConfig) error {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("process", config.Process)
	n := &node{config: config, network: faultnet.New(sockets{}), answers: json.NewEncoder(os.Stdout)}
	var err error
	if n.reporter, err = checker.Dial(ctx, config.Checker, config.Process); err != nil {
		return err
	}
	defer n.reporter.Close()
	system := actor.NewSystem(actor.WithLogger(logger))
	defer system.Events().Subscribe(func(event any) { logEvent(logger, event) })()
	joining, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	clusterConfig := n.clusterConfig()
	if config.Place.Database != "" {
		var closeDatabase func()
		if clusterConfig.Provider, closeDatabase, err = config.Place.awaitProvider(joining, n.network); err != nil {
			return err
		}
		defer closeDatabase()
	}
	if config.StateDB != "" {
		store, err := awaitStateStore(joining, config.StateDB)
		if err != nil {
			return err
		}
		defer store.Close()
		kinds := append(bookKinds(store), walletKinds(store)...)
		if config.Place.Store == "" {
			for i := range kinds {
				cluster.Eventual()(&kinds[i])
			}
		}
		clusterConfig = clusterConfig.With(cluster.WithKinds(kinds...))
	}
	n.cluster = cluster.New(system, clusterConfig)
	start := n.cluster.Join
	if config.Host == "" {
		start = n.cluster.Connect
	}
	if err := start(joining); err != nil {
		return err
	}
	logger.Info("joined", "id", system.ID())
	n.report(report{Self: system.ID(), Process: os.Getpid()})
	go n.serve(ctx)
	<-ctx.Done()
	logger.Info("leaving")
	leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	return n.cluster.Leave(leaving)
}

func (n *node) clusterConfig() *cluster.Config {
	c := n.config
	listen := remote.Configure(c.Host, c.Port)
	if c.Host == "" {
		listen = remote.Configure("", 0, asClient)
	}
	provider, lookup := c.system()
	kind := cluster.NewKind(probeKind, actor.PropsFromProducer(func() actor.Actor { return &probe{reporter: n.reporter, process: c.Process} }))
	config := cluster.Configure(c.Cluster, provider, lookup, listen.With(remote.WithNetwork(n.network), messages()))
	if c.Host != "" {
		config = config.With(cluster.WithKinds(kind))
	}
	return config
}

// messages registers the virtual actors' request and reply types.
func messages() remote.Option {
	return remote.WithTypes(&probeRequest{}, &probeReply{}, &enter{}, &entered{}, &lend{}, &transfer{}, &receipt{})
}

// probeKind is the kind of the virtual actors that report to the checker.
const probeKind = "probe"

func logEvent(logger *slog.Logger, event any) {
	switch e := event.(type) {
	case *cluster.MemberJoined:
		logger.Info("member joined", "id", e.Member.ID, "address", e.Member.Address, "epoch", e.Epoch)
	case *cluster.MemberLeft:
		logger.Info("member left", "id", e.Member.ID, "address", e.Member.Address, "epoch", e.Epoch)
	case *actor.DeadLetter:
		logger.Debug("dead letter", "to", e.To.String(), "message", fmt.Sprintf("%T", e.Message), "reason", e.Reason)
	}
}

func (n *node) report(r report) {
	n.mu.Lock()
	defer n.mu.Unlock()
	_ = n.answers.Encode(r) // serve detects that the test has exited
}

// serve reads commands from standard input and executes them concurrently.
func (n *node) serve(ctx context.Context) {
	commands := json.NewDecoder(bufio.NewReader(os.Stdin))
	for {
		var o command
		if err := commands.Decode(&o); err != nil {
			os.Exit(2) // the test has exited
		}
		go func() {
			r, err := n.do(ctx, o)
			if err != nil {
				r.Error = err.Error()
			}
			r.Number, r.Reported = o.Number, n.reporter.Reported()
			n.report(r)
		}()
	}
}

func (n *node) do(ctx context.Context, o command) (r report, err error) {
	switch {
	case o.Cut != nil:
		n.network.Cut(*o.Cut)
	case o.Status != nil:
		r.View, r.Stats = n.cluster.View(), n.cluster.Stats()
	case o.Load != nil:
		err = n.begin(ctx, *o.Load)
	case o.Halt != nil:
		r.Loaded, err = n.halt()
	case o.Sweep != nil:
		r.Swept = n.sweep(ctx, *o.Sweep)
	case o.Dump != nil:
		err = pprof.Lookup("goroutine").WriteTo(os.Stderr, 2)
	}
	return r, err
}

func (n *node) begin(ctx context.Context, l load) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.running != nil {
		return errors.New("a load is already running")
	}
	n.running = n.start(ctx, l)
	return nil
}

func (n *node) halt() (*loadResult, error) {
	n.mu.Lock()
	r := n.running
	n.running = nil
	n.mu.Unlock()
	if r == nil {
		return nil, errors.New("no load is running")
	}
	return r.stop(), nil
}

// asClient is the option of a node that does not listen.
func asClient(c *remote.Config) { c.Client = true }
