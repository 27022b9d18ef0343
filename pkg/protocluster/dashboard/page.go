package dashboard

import (
	"context"
	"errors"
	"html/template"
	"net/http"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/latest"
)

// linger is how long a member is still shown and polled after it leaves the view.
const linger = time.Minute

// Config configures a [Page]. The zero value is valid.
type Config struct {
	// Token is required from viewers, and is also sent to the members' reporters. If it
	// is empty, the dashboard accepts only requests for a loopback name or address.
	Token string
	// Interval is the time between polls of each member. Zero means 250 ms.
	Interval time.Duration
}

// A Page is a cluster's dashboard. It is an [http.Handler], and can be mounted under any
// path with [http.StripPrefix]. It is updated only while [Page.Run] is running.
type Page struct {
	node        *cluster.Cluster
	reporter    *Reporter
	commands    *commands
	config      Config
	pages       *template.Template
	routes      http.Handler
	now         *latest.Value[*liveSnapshot]
	viewers     chan struct{} // semaphore for event streams
	searches    chan struct{} // semaphore for searches
	searchCache searchCache
	over        chan struct{} // closed when Run returns
	once        sync.Once
}

// NewPage returns a dashboard served by node, and attaches reporter to node. The node may
// be a member or a client, and need not have joined yet.
func NewPage(node *cluster.Cluster, reporter *Reporter, config Config) *Page {
	reporter.Attach(node)
	if config.Interval <= 0 {
		config.Interval = 250 * time.Millisecond
	}
	p := &Page{node: node, reporter: reporter, commands: newCommands(reporter), config: config,
		now:     latest.New(&liveSnapshot{snapshot: snapshot{Cluster: reporter.clusterName()}}),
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
	c := newComposer(p, tasks)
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
