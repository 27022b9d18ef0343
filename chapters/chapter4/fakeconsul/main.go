// Command fakeconsul serves an imitation of Consul's HTTP API, so that you can run your member of From scratch by hand.
// It keeps its keys and sessions in memory.
package main

import (
	"flag"
	"log"
	"net/http"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func main() {
	listen := flag.String("listen", "127.0.0.1:8500", "the address to serve on")
	flag.Parse()
	log.Printf("starting a fake Consul on %s; press Ctrl-C to stop it", *listen)
	log.Fatal(http.ListenAndServe(*listen, consultest.NewServer()))
}
