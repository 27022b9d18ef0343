package gateway_test

import (
	"context"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// This example serves a member's grains over gRPC and calls them with a plain gRPC
// client.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	config := cluster.Configure("shop", test.NewTestProvider(test.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), cluster.WithKinds(counters()))
	node := cluster.New(actor.NewSystem(), config)
	fmt.Println("join:", node.Join(ctx))

	server := grpc.NewServer(gateway.Limits{}.ServerOptions()...) // In production, also add grpc.Creds and interceptors.
	fmt.Println("register:", gateway.Register(server, node, config.Kinds))
	gateway.RegisterHealth(server, node)
	reflection.Register(server) // Let grpcurl discover the services.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		fmt.Println(err)
		return
	}
	go func() { _ = server.Serve(listener) }()

	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, identity := range []string{"door", "door", "window"} {
		call := metadata.AppendToOutgoingContext(ctx, "grain-identity", identity)
		count, err := counterpb.NewCounterClient(conn).Add(call, &counterpb.AddRequest{Count: 1})
		fmt.Println(identity, count.GetTotal(), err)
	}
	fmt.Println("close:", conn.Close())
	server.GracefulStop()
	fmt.Println("leave:", node.Leave(ctx))
	// Output:
	// join: <nil>
	// register: <nil>
	// door 1 <nil>
	// door 2 <nil>
	// window 1 <nil>
	// close: <nil>
	// leave: <nil>
}
