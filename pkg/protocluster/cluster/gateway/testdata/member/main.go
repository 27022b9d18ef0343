// Member serves a counter for the browser test. Its arguments are the seed address and the
// origin that may call /open/. It prints its URL when it has joined, and "ready" when its view
// has four hosts.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

// counter puts the URL of its member in each message.
type counter struct {
	url   string
	total int64
}

func (c *counter) Add(ctx grain.Context, r *counterpb.AddRequest) (*counterpb.Count, error) {
	c.total += r.GetCount()
	return c.Total(ctx, nil)
}

func (c *counter) Total(grain.Context, *counterpb.TotalRequest) (*counterpb.Count, error) {
	return &counterpb.Count{Total: c.total, Note: c.url}, nil
}

func (c *counter) Watch(_ grain.Context, _ *counterpb.WatchRequest, stream *grain.Stream[*counterpb.Count]) error {
	return stream.Send(&counterpb.Count{Total: c.total, Note: c.url})
}

func main() {
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	kinds := []cluster.Kind{counterpb.NewCounterKind(func() counterpb.CounterGrain { return &counter{url: server.URL} },
		cluster.Eventual(), state.Keep(memory.New(), state.Type[struct{}]{}), state.Deduplicate(0))} // stores only the replies
	node := cluster.New(actor.NewSystem(), cluster.Configure("browser", automanaged.New(os.Args[1]), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(kinds...)))
	closed, closedErr := gateway.NewHandler(node, kinds, gateway.Limits{})
	open, openErr := gateway.NewHandler(node, kinds, gateway.Limits{}, gateway.WithOrigins(os.Args[2]))
	if err := errors.Join(closedErr, openErr, node.Join(context.Background())); err != nil {
		log.Fatal(err)
	}
	mux.Handle("/", closed)
	mux.Handle("/open/", http.StripPrefix("/open", open))
	fmt.Println(server.URL)
	for view := range node.Views(context.Background()) {
		if len(view.Hosts(kinds[0].Name)) == 4 {
			break
		}
	}
	fmt.Println("ready")
	select {}
}
