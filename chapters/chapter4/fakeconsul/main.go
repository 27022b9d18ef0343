// Command fakeconsul serves an imitation of Consul's HTTP API, so that you can run your member of Whole cluster or From scratch by hand.
// It keeps its keys and sessions in memory.
package main

import (
	"context"
	"flag"
	"log"
	"net"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8500", "the address to serve on")
	flag.Parse()
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", *listen)
	if err != nil {
		log.Fatalf("%v; unless Consul is already running, choose a free port, as in -listen 127.0.0.1:8510", err)
	}
	log.Printf("starting a fake Consul on %s; press Ctrl-C to stop it", *listen)
	log.Fatal(http.Serve(listener, consultest.NewServer()))
}
