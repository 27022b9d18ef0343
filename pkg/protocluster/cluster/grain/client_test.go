package grain_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// missingCart fails every call with a gRPC status.
type missingCart struct{ shoppb.CartGrain }

func (missingCart) Add(grain.Context, *shoppb.AddRequest) (*shoppb.AddReply, error) {
	return nil, status.Error(codes.NotFound, "no such cart")
}

func (missingCart) Watch(_ grain.Context, r *shoppb.WatchRequest, stream changeStream) error {
	for range r.GetAfter() {
		_ = stream.Send(&shoppb.Change{})
	}
	return status.Error(codes.NotFound, "no such cart")
}

func TestClient_PreservesStatusMessage(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i, node := range []*testkit.Node{c.Node(0), c.AddClient()} {
			carts := shoppb.NewCartGrainClient(node.Cluster, fmt.Sprint(i))
			_, err := carts.Add(within(t, time.Minute), &shoppb.AddRequest{})
			errs := []error{err}
			for sent := range int64(2) {
				for _, err := range carts.Watch(within(t, time.Minute), &shoppb.WatchRequest{After: sent}) {
					if err != nil {
						errs = append(errs, err)
					}
				}
			}
			assert.Len(t, errs, 3)
			for _, err := range errs {
				assert.Equal(t, codes.NotFound, status.Code(err))
				assert.Equal(t, "no such cart", status.Convert(err).Message())
				assert.ErrorAs(t, err, new(*actor.ReplyError))
			}
		}
	}, testkit.WithKinds(shoppb.NewCartKind(func() shoppb.CartGrain { return missingCart{} })))
}

// portedTill has lifecycle methods from protoactor-go.
type portedTill struct{ drawer }

func (*portedTill) Init(grain.Context)           {}
func (*portedTill) Terminate(grain.Context)      {}
func (*portedTill) ReceiveDefault(grain.Context) {}
func (*portedTill) OnStop(grain.Context, error)  {}

func TestNewKind_RefusesProtoActorHooks(t *testing.T) {
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		for i := range 2 {
			_, err := c.Node(0).Locate(within(t, time.Minute), cluster.Identity{Kind: "shop.Till", Identity: fmt.Sprint(i)})
			if assert.Error(t, err) {
				assert.Regexp(t, "Init of .* replace it with OnStart", err.Error())
				assert.Regexp(t, "ReceiveDefault of .* replace it with OnMessage", err.Error())
				assert.NotContains(t, err.Error(), "Terminate", "OnStop may call it")
			}
		}
	}, testkit.WithKinds(shoppb.NewTillKind(func() shoppb.TillGrain { return &portedTill{} })))
}
