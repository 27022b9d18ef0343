// Command hello runs one member of the cluster from the First cluster exercise. It visits the session of
// each user whose name it reads from standard input, and leaves at the end of the input.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	sessions "github.com/protocluster/workshop/chapters/chapter4/00_sessions"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/automanaged"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

func main() {
	useConsul := flag.Bool("consul", false, "use the Consul agent at $CONSUL_HTTP_ADDR instead of gossip")
	seed := flag.String("seed", automanaged.DefaultSeed, "`address` at which the members find each other by gossip")
	flag.Parse()
	provider, lookup := cluster.Provider(automanaged.New(*seed)), cluster.IdentityLookup(disthash.New())
	if *useConsul {
		provider, lookup = sessions.Consul()
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	node, err := sessions.Join(ctx, provider, lookup, remote.Configure("127.0.0.1", 0))
	cancel()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("Member %s is up. Enter a name to visit its session, or quit to leave.\n", node.System().Address())
	for in := bufio.NewScanner(os.Stdin); in.Scan() && in.Text() != "quit"; {
		if s, err := sessions.Call(context.Background(), node, in.Text()); err != nil {
			fmt.Println(err)
		} else {
			fmt.Printf("visit %d, on %s\n", s.Visits, s.Host)
		}
	}
	if err := node.Leave(context.Background()); err != nil {
		log.Fatal(err)
	}
}
