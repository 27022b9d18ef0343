// News is a service that TestService_MixedVersionsKeepSubscriptions builds from the sources of different versions.
// It must also build with the latest release. None of its kinds has state.
package main

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// Each topic has a reader of the same name.
const topics = 12

// reader replies to any string with the last number that it has received.
type reader struct{ last int }

func (r *reader) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case int:
		r.last = m
	case string:
		ctx.Respond(r.last)
	}
}

// hear publishes a new number to the topic of id, and reports whether id receives it.
func hear(r *http.Request, node *cluster.Cluster, id cluster.Identity) (bool, error) {
	number := int(time.Now().UnixMicro())
	if err := pubsub.Publish(r.Context(), node, id.Identity, number); err != nil {
		return false, err
	}
	for range 50 {
		if last, err := cluster.Request[int](r.Context(), node, id, "read"); last == number || err != nil {
			return err == nil, err
		}
		<-time.After(10 * time.Millisecond)
	}
	return false, nil
}

// serve subscribes all readers, or unsubscribes the first few. It then returns how many receive a publication.
func serve(r *http.Request, node *cluster.Cluster) (heard int, err error) {
	for k := range topics {
		id := cluster.Identity{Kind: "reader", Identity: strconv.Itoa(k)}
		switch action := r.PathValue("action"); {
		case action == "subscribe":
			err = pubsub.SubscribeIdentity(r.Context(), node, id.Identity, id)
		case action == "unsubscribe" && k < topics/3:
			err = pubsub.UnsubscribeIdentity(r.Context(), node, id.Identity, id)
		}
		if err != nil {
			return heard, err
		}

		received, err := hear(r, node, id)
		if err != nil {
			return heard, err
		}
		if received {
			heard++
		}
	}
	return heard, nil
}

func main() {
	kinds := func(state.Store) []cluster.Kind {
		return []cluster.Kind{pubsub.Kind(), cluster.NewKind("reader", actor.PropsFromProducer(func() actor.Actor { return new(reader) }))}
	}
	service.Main("news", kinds, service.WithPublicRoutes(func(mux *http.ServeMux, node *cluster.Cluster) {
		mux.HandleFunc("POST /{action}", func(w http.ResponseWriter, r *http.Request) {
			heard, err := serve(r, node)
			fmt.Fprint(w, heard, " ", err)
		})
	}))
}
