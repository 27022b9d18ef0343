package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
)

const (
	// pageVisits is the interval between a user's visits in dashboard mode.
	pageVisits = 500 * time.Millisecond
	// restartDelay is the time before an exited member is restarted.
	restartDelay = 8 * time.Second
)

// dashboardMode runs the members and the load without a script. The viewer injects faults
// and watches their effects on the dashboard.
type dashboardMode struct {
	address string // the dashboard's listen address
	users   int

	reporter *dashboard.Reporter
	page     *dashboard.Page

	mu sync.Mutex // guards demo.members once restarts are possible
}

// newNode creates the demo's own node. If e is not nil, it also creates the dashboard.
func (e *dashboardMode) newNode(config *cluster.Config) *cluster.Cluster {
	system := actor.NewSystem(actor.WithLogger(slog.New(slog.NewTextHandler(io.Discard, nil))))
	if e == nil {
		return cluster.New(system, config)
	}
	e.reporter = dashboard.NewReporter(dashboard.ReporterConfig{Name: "demo", Names: true})
	node := cluster.New(system, e.reporter.Watch(config))
	e.page = dashboard.NewPage(node, e.reporter, dashboard.Config{})
	return node
}

// memberFlags returns the flags that make a member report to the dashboard. The first
// member also serves a dashboard of its own.
func (e *dashboardMode) memberFlags(name string) []string {
	switch {
	case e == nil:
		return nil
	case name == "m1":
		return []string{"-dashboard", "127.0.0.1:0", "-dashboard-names"}
	}
	return []string{"-dashboard-reports", "-dashboard-names"}
}

// show serves the dashboard until ctx is done, restarting members that exit.
func (d *demo) show(ctx context.Context, node *cluster.Cluster) error {
	e := d.dashboardMode
	listener, err := e.page.Listen(ctx, e.address)
	if err != nil {
		return err
	}
	d.users = nil
	for n := range e.users {
		d.users = append(d.users, cluster.Identity{Kind: "user", Identity: fmt.Sprint(1 + n)})
	}
	load := startLoad(ctx, node, d.users, pageVisits, d.discovery.fenced())
	d.board.logf("try kill -9 on a member, or kill -STOP followed by kill -CONT; press Ctrl-C to quit")
	d.logDashboard(d.members[0])
	d.board.logf("open the dashboard at http://%s/", listener.Addr())
	var supervising sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	for i := range d.members {
		supervising.Go(func() { d.supervise(ctx, i) })
	}
	err = e.page.Serve(ctx, listener)
	cancel()
	supervising.Wait()
	load.stop()
	return err
}

// supervise restarts member i under the same name whenever it exits.
func (d *demo) supervise(ctx context.Context, i int) {
	m, _ := d.others(i)
	for {
		select {
		case <-m.Done():
		case <-ctx.Done():
			return
		}
		d.board.logf("%s exited; restarting it in %v", m.name, restartDelay)
		select {
		case <-time.After(restartDelay):
		case <-ctx.Done():
			return
		}
		_, others := d.others(i)
		next, err := startMember(ctx, d.program, m.name, append(d.discovery.flags(others), d.dashboardMode.memberFlags(m.name)...))
		if err != nil {
			d.board.logf("failed to restart %s: %v", m.name, err)
			continue
		}
		d.board.logf("%s is up at %s, process %d", next.name, next.address, next.Pid())
		d.logDashboard(next)
		d.dashboardMode.mu.Lock()
		m, d.members[i] = next, next
		d.dashboardMode.mu.Unlock()
	}
}

// logDashboard logs the URL of m's dashboard, if it has one. The port changes with every
// restart.
func (d *demo) logDashboard(m *member) {
	if m.page != "" {
		d.board.logf("any member can serve a dashboard; %s has one at %s", m.name, m.page)
	}
}

// others returns member i and all other members.
func (d *demo) others(i int) (m *member, others []*member) {
	d.dashboardMode.mu.Lock()
	defer d.dashboardMode.mu.Unlock()
	return d.members[i], slices.Delete(slices.Clone(d.members), i, i+1)
}
