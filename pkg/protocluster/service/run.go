package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	_ "time/tzdata" // a grain.Calendar needs it in an image without zone data

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// run joins the cluster, serves until ctx is done and the shutdown delay has ended, and then
// leaves. It logs JSON lines to out, and keeps running if out blocks.
func run(ctx context.Context, c *config, signals <-chan os.Signal, out io.Writer) error {
	ctx, leave := context.WithCancel(ctx) // "admin drain" also triggers a shutdown
	defer leave()
	reporter := c.dashboard.reporter(c.name, leave)
	system := actor.NewSystem(actor.WithLogger(c.logger(reporter.Log(c.logHandler(out)))))
	logger := system.Logger() // never blocks
	c.tls.logger = logger
	c.warn(logger, os.Environ())
	if err := errors.Join(c.checkVariables(), c.provider.checkImport()); err != nil {
		return err
	}
	closeStore, err := c.openStore(ctx, logger)
	if err != nil {
		return err
	}
	defer closeStore()
	if err := c.checkNames(ctx); err != nil {
		return err
	}
	config, err := c.clusterConfig(ctx)
	if err != nil {
		return err
	}
	defer runtime.KeepAlive(reserveHeapFloor(c.program))
	health, withHealth := serveHealth()
	defer health.Shutdown()
	config.Remote = config.Remote.With(withHealth)
	node, dashboardServer, err := c.node(ctx, system, config, reporter)
	if err != nil {
		return err
	}
	defer dashboardServer.serve(ctx, logger)()
	return c.runNode(ctx, node, config, health, signals)
}

// runNode opens the ports of node, and takes it from joining to leaving.
func (c *config) runNode(
	ctx context.Context, node *cluster.Cluster, config *cluster.Config, health *readiness, signals <-chan os.Signal,
) error {
	logger := node.System().Logger()
	drain := &drain{node: node, limit: c.drain}
	ready, stopWatching := drain.whileReady(ctx)
	defer stopWatching()
	stop, err := c.monitor.serve(ready, node, config.Remote.TLS, logger)
	if err != nil {
		return err
	}
	defer stop()
	closeGateways, err := c.serveGateways(ready, node, config, logger)
	if err != nil {
		return err
	}
	defer closeGateways()
	unsubscribe := node.System().Events().Subscribe(func(event any) { logEvent(logger, event) })
	defer unsubscribe()
	if c.clientFlag() != "" {
		return c.program.Client.Run(ctx, node, func() error { return startNode(ctx, node.Connect, node.Ready, logger) }, logger)
	}
	if err := startNode(ctx, node.Join, c.explainLoopback(node.Ready), logger); err != nil {
		return err
	}
	if stranded := c.up(ready, node, health, logger); stranded != nil { // only a restart can help, so let the supervisor make one
		closeGateways()
		return errors.Join(stranded, node.Close())
	}
	c.delayShutdown(signals, logger)
	drain.awaitLastCalls(context.WithoutCancel(ctx)) // those that have begun during the delay
	closeGateways()
	return drain.leave(ctx, logger)
}

// serveGateways starts the gRPC gateway and the API port. The returned function ends their
// streams and stops both concurrently. It may be called more than once.
func (c *config) serveGateways(unready context.Context, node *cluster.Cluster, config *cluster.Config, logger *slog.Logger) (
	stop func(), err error,
) {
	for _, options := range c.program.GatewayFuncs {
		c.gateway.options = slices.Concat(c.gateway.options, options(node, c.openedStore))
	}
	if err := c.checkExposure(config); err != nil {
		return nil, err
	}
	c.completeLimits(openFileLimit())
	c.warnExposed(logger, config.Kinds)
	leaving, endStreams := context.WithCancel(context.WithoutCancel(unready))
	stopGRPC, err := c.gateway.serve(unready, leaving, node, config, logger)
	if err != nil {
		endStreams()
		return nil, err
	}
	stopAPI, err := c.serveAPI(unready, leaving, node, config, logger)
	if err != nil {
		endStreams()
		stopGRPC()
		return nil, err
	}
	return func() {
		endStreams()
		var stopping sync.WaitGroup
		stopping.Go(stopGRPC)
		stopAPI()
		stopping.Wait()
	}, nil
}

// logHandler returns a handler that writes JSON lines to out.
func (c *config) logHandler(out io.Writer) slog.Handler {
	return slog.NewJSONHandler(out, &slog.HandlerOptions{Level: c.logLevel, ReplaceAttr: replaceAttr})
}

// logger returns a logger that adds the member's name, if it has one, to each record.
func (c *config) logger(handler slog.Handler) *slog.Logger {
	if c.name == "" {
		return slog.New(handler)
	}
	return slog.New(handler).With("name", c.name)
}

// up logs that the member is up and tracks its readiness until ctx is done. It returns an error if the member is stranded before.
func (c *config) up(ctx context.Context, node *cluster.Cluster, health *readiness, logger *slog.Logger) (stranded error) {
	me, _ := node.Self()
	logger.Info("up", "cluster", c.cluster, "id", me.ID, "address", node.System().Address(),
		"kinds", strings.Join(slices.DeleteFunc(slices.Clone(me.Kinds), grains.IsDelivery), ","), "version", version())
	defer health.Shutdown()
	return health.track(ctx, node.Ready, logger)
}

func logEvent(logger *slog.Logger, event any) {
	switch e := event.(type) {
	case *cluster.MemberJoined:
		logger.Info("member joined", "id", e.Member.ID, "address", e.Member.Address, "epoch", e.Epoch)
	case *cluster.MemberLeft:
		log := logger.Info
		if e.Lost {
			log = logger.Warn
		}
		log("member left", "id", e.Member.ID, "address", e.Member.Address, "epoch", e.Epoch, "lost", e.Lost)
	case *actor.DeadLetter:
		logger.Debug("dead letter", "to", e.To.String(), "message", fmt.Sprintf("%T", e.Message), "reason", e.Reason)
	}
}
