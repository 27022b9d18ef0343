package dashboard

import (
	"context"
	"net"
	"net/http"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/page"
)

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
	_    [0]func() // keeps comparability out of the API
	page *page.Page
}

// NewPage returns a dashboard served by node, and attaches reporter to node. The node may
// be a member or a client, and need not have joined yet.
func NewPage(node *cluster.Cluster, reporter *Reporter, config Config) *Page {
	return &Page{page: page.New(node, reporter.reporter, page.Config(config))}
}

// Run polls the members until ctx is done, then closes all event streams. It returns nil
// once its goroutines have exited. Run may be called only once.
func (p *Page) Run(ctx context.Context) error { return p.page.Run(ctx) }

// ServeHTTP implements [http.Handler].
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) { p.page.ServeHTTP(w, r) }

// Check reports every problem with serving a dashboard at address (host:port) with the
// given token. Without a token, the address must be a loopback address. A token must be
// at least 16 bytes long.
func Check(address, token string) error { return page.Check(address, token) }

// Listen validates address with [Check] and returns a listener for [Page.Serve]. Port 0
// selects a free port.
func (p *Page) Listen(ctx context.Context, address string) (net.Listener, error) {
	return p.page.Listen(ctx, address)
}

// Serve calls [Page.Run] and serves the dashboard on l until ctx is done or l fails. It
// then closes l and gives open requests up to five seconds to finish.
func (p *Page) Serve(ctx context.Context, l net.Listener) error { return p.page.Serve(ctx, l) }
