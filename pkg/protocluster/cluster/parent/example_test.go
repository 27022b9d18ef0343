package parent_test

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/parent"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example runs a member under a parent process. It needs a Consul agent on the local
// machine.
func Example() {
	parent.Run(nil) // only the child continues past this line

	member := cluster.New(actor.NewSystem(),
		cluster.Configure("shop", consul.New(), disthash.New(), remote.Configure("127.0.0.1", 0)))

	// The parent forwards SIGTERM, so graceful shutdown works as usual.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := member.Join(ctx); err != nil {
		log.Print(err)
		return
	}
	<-ctx.Done()

	drain, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	if err := member.Leave(drain); err != nil {
		log.Print(err)
	}
}
