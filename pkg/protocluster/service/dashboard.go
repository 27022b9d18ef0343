package service

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
)

// dashboardConfig holds the dashboard flags.
type dashboardConfig struct {
	address   string // "" means that this member serves no dashboard
	published bool
	reports   bool
	names     bool
	inspect   bool
	token     string
}

func (c *dashboardConfig) flags(flags *flag.FlagSet) {
	flags.StringVar(&c.address, "dashboard", "", "`host:port` to serve the dashboard on (default: disabled)")
	flags.BoolVar(&c.published, "dashboard-published", false, "let the dashboard listen on any address without a "+
		"token, for a container whose port is published only on loopback; requests must still use a loopback host "+
		"name")
	flags.BoolVar(&c.reports, "dashboard-reports", true, "respond to the admin subcommand and to other nodes' dashboards; "+
		"always on with -dashboard")
	flags.BoolVar(&c.names, "dashboard-names", false, "let dashboards and admin commands list identities by name")
	flags.BoolVar(&c.inspect, "dashboard-inspect", false, "let operators read stored state with admin inspect, and add the "+
		"inspector to the dashboard, where they can also retry and drop messages")
	flags.StringVar(&c.token, "dashboard-token", "", "`token` that protects the dashboard and admin commands, required "+
		"for a non-loopback -dashboard; prefer setting it in the environment, where other users cannot see it")
}

// check validates the dashboard flags.
func (c *dashboardConfig) check() error {
	switch {
	case c.published && (c.address == "" || c.token != ""):
		return errors.New("member: -dashboard-published requires a dashboard without a token; add -dashboard " +
			"0.0.0.0:8080 and remove -dashboard-token")
	case c.published:
	case c.address != "":
		if err := dashboard.Check(c.address, c.token); err != nil {
			return fmt.Errorf("member: -dashboard and -dashboard-token: %w", err)
		}
	case c.reports:
	case c.names || c.token != "":
		return errors.New("member: -dashboard-names and -dashboard-token have no effect without reports; remove " +
			"-dashboard-reports=false, or add -dashboard 127.0.0.1:8080")
	}
	return nil
}

// reporter returns the reporter that serves dashboards and "member admin". It calls leave
// when an operator drains the member.
func (c *dashboardConfig) reporter(name string, leave func()) *dashboard.Reporter {
	r := dashboard.NewReporter(dashboard.ReporterConfig{Name: name, Token: c.token, Names: c.names, Inspect: c.inspect})
	r.OnDrain(leave)
	return r
}

// dashboardServer is a member's dashboard server.
type dashboardServer struct {
	page     *dashboard.Page // nil if this member serves no dashboard
	listener net.Listener
}

// node creates the cluster node, with a reporter and a dashboard if the flags enable
// them.
func (c *config) node(ctx context.Context, system *actor.System, config *cluster.Config, reporter *dashboard.Reporter) (
	*cluster.Cluster, *dashboardServer, error,
) {
	d := &c.dashboard
	if d.address == "" && !d.reports {
		return cluster.New(system, config), new(dashboardServer), nil
	}
	b := new(dashboardServer)
	node := cluster.New(system, reporter.Watch(config))
	reporter.Attach(node)
	if d.address == "" {
		return node, b, nil
	}
	b.page = dashboard.NewPage(node, reporter, dashboard.Config{Token: d.token})
	listen := b.page.Listen
	if d.published {
		listen = listenPublished
	}
	listener, err := listen(ctx, d.address)
	b.listener = listener
	return node, b, err
}

// listenPublished listens on address without the loopback check of Page.Listen. This is
// safe in a container whose port is published only on the host's loopback address. The
// dashboard still rejects requests for other host names.
func listenPublished(ctx context.Context, address string) (net.Listener, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("member: -dashboard %s: %w; choose another port", address, err)
	}
	return listener, nil
}

// serve starts the dashboard, if there is one. The returned function stops it and waits
// for it to finish.
func (b *dashboardServer) serve(ctx context.Context, logger *slog.Logger) (stop func()) {
	if b.page == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // keep serving while the member leaves
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := b.page.Serve(ctx, b.listener); err != nil {
			logger.Error("dashboard server failed", "error", err)
		}
	}()
	logger.Info("dashboard", "url", "http://"+b.listener.Addr().String()+"/")
	return func() {
		cancel()
		<-ended
	}
}
