// Command member is one member of the wallet lab. It runs package walletlab, reports what the learner's
// code does, and injects the faults that the director asks for. Its goroutines end with the process.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"log"
	"os"

	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
)

func main() {
	name := flag.String("lab", "", "the member's name")
	consul := flag.String("consul", "", "the address of Consul")
	setup := flag.String("scene", "", "the scenario's setup, as JSON")
	flag.Parse()
	log.SetFlags(log.Lshortfile) // tells the director which exercise called log.Fatal

	ctx := context.Background()
	h := &host{lab: labmember.Join(*name), ready: make(chan struct{})}
	err := json.Unmarshal([]byte(*setup), &h.setup)
	if err == nil {
		go h.lab.Obey(func(c wholewire.Command) { h.obey(ctx, c) })
		err = h.run(ctx, *consul)
	}

	h.lab.Report(wholewire.Event{Kind: wholewire.Aborted, Error: labmember.ErrorText(err)})
	os.Exit(1)
}
