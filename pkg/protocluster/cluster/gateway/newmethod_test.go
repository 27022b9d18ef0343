package gateway_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway/internal/gen/counterpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A new method usually has a new type of request, which an old member cannot even decode.
func TestNewMethod_OnAnOldMember(t *testing.T) {
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("next.proto"), Package: new("next"), MessageType: []*descriptorpb.DescriptorProto{{Name: new("Request")}},
	}, nil)
	require.NoError(t, err)
	request := dynamicpb.NewMessage(file.Messages().Get(0)) // its type is in no registry

	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		node := c.AddClient().Cluster
		client, method := grain.NewClient(node, counters().Name, "1"), grain.Method{Name: "Reset"}
		_, err := grain.Call[proto.Message](t.Context(), client, method, request)
		require.ErrorIs(t, err, grain.ErrNoMethod)
		var streamErr error
		for _, streamErr = range grain.Read[proto.Message](t.Context(), client, method, request) {
			break
		}
		require.ErrorIs(t, streamErr, grain.ErrNoMethod)

		type unregistered struct{}
		_, err = grain.Call[proto.Message](t.Context(), client, method, unregistered{})
		require.Error(t, err)
		assert.NotErrorIs(t, err, grain.ErrNoMethod, "the caller's own node cannot send it")

		server := grpc.NewServer(grpc.UnaryInterceptor(
			func(ctx context.Context, _ any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
				return next(ctx, request)
			}))
		require.NoError(t, gateway.Register(server, node, []cluster.Kind{counters()}))
		var trailer metadata.MD
		_, err = counterpb.NewCounterClient(dial(t, c, server)).Add(call(t, "1"), &counterpb.AddRequest{}, grpc.Trailer(&trailer))
		assert.Equal(t, codes.Unimplemented, status.Code(err), "%v", err)
		assert.True(t, gateway.NotExecuted(trailer))
	}, testkit.WithKinds(counters()))
}
