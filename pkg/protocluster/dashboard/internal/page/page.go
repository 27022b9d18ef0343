package page

import (
	"context"
	"errors"
	"html/template"
	"net/http"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/command"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
)

// linger is how long a member is still shown and polled after it leaves the view.
const linger = time.Minute

// Config configures a [Page]. Its fields are documented in dashboard.Config.
type Config struct {
	Token    string
	Interval time.Duration
}

// A Page serves a cluster's dashboard. It is updated only while [Page.Run] is running.
type Page struct {
	node        *cluster.Cluster
	reporter    *reporter.Reporter
	commands    *command.Commands
	config      Config
	pages       *template.Template
	routes      http.Handler
	now         *watchable.Value[*snapshot]
	viewers     chan struct{} // semaphore for event streams
	searches    chan struct{} // semaphore for searches
	searchCache searchCache
	over        chan struct{} // closed when Run returns
	once        sync.Once
}

// New returns a page served by node, and attaches r to node.
func New(node *cluster.Cluster, r *reporter.Reporter, config Config) *Page {
	r.Attach(node)
	if config.Interval <= 0 {
		config.Interval = 250 * time.Millisecond
	}
	p := &Page{node: node, reporter: r, commands: command.New(r), config: config,
		now:     watchable.New(&snapshot{Cluster: r.Cluster()}),
		viewers: make(chan struct{}, maxViewers), searches: make(chan struct{}, maxSearches), over: make(chan struct{})}
	p.pages, p.routes = templates(), p.router()
	return p
}

// Run polls the members until ctx is done, then closes all event streams. It returns nil
// once its goroutines have exited. Run may be called only once.
func (p *Page) Run(ctx context.Context) error {
	first := false
	p.once.Do(func() { first = true })
	if !first {
		return errors.New("dashboard: Run was already called; create another page with NewPage")
	}
	defer close(p.over)
	tasks := background.NewTasks(ctx)
	views := make(chan *cluster.View)
	tasks.Go("views", func(ctx context.Context) {
		for view := range p.node.Views(ctx) {
			select {
			case views <- view:
			case <-ctx.Done():
				return
			}
		}
	})
	c := newSnapshotBuilder(p, tasks)
	ticker := time.NewTicker(p.config.Interval)
	defer ticker.Stop()
	for {
		select {
		case view := <-views:
			c.applyView(view, time.Now())
		case <-ticker.C:
			c.compose(time.Now())
		case <-ctx.Done():
			return tasks.Stop(context.WithoutCancel(ctx))
		}
	}
}
