package remote_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// refusal is a protobuf message that implements error, like a generated type with a
// handwritten Error method.
type refusal struct{ protoreflect.Message }

func (r refusal) ProtoReflect() protoreflect.Message   { return r }
func (r refusal) Interface() protoreflect.ProtoMessage { return r }
func (r refusal) Type() protoreflect.MessageType       { return refusalType{r.Message.Type()} }
func (r refusal) Error() string                        { return r.Get(r.Descriptor().Fields().Get(0)).String() }

type refusalType struct{ protoreflect.MessageType }

func (t refusalType) New() protoreflect.Message  { return refusal{t.MessageType.New()} }
func (t refusalType) Zero() protoreflect.Message { return refusal{t.MessageType.Zero()} }

// refusals registers the message type of refusal on first use.
var refusals = sync.OnceValues(func() (typ refusalType, err error) {
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("refusal.proto"), Package: new("remotetest"), Syntax: new("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{{Name: new("Refusal"), Field: []*descriptorpb.FieldDescriptorProto{{
			Name: new("why"), Number: proto.Int32(1), Type: descriptorpb.FieldDescriptorProto_TYPE_STRING.Enum(),
		}}}},
	}, nil)
	if err != nil {
		return typ, err
	}
	typ = refusalType{dynamicpb.NewMessageType(file.Messages().Get(0))}
	return typ, protoregistry.GlobalTypes.RegisterMessage(typ)
})

func newRefusal(t *testing.T, why string) refusal {
	t.Helper()
	typ, err := refusals()
	require.NoError(t, err)
	r := refusal{typ.MessageType.New()}
	r.Set(r.Descriptor().Fields().Get(0), protoreflect.ValueOfString(why))
	return r
}

// errors.AsType finds a protobuf error from another node, even if it is wrapped.
func TestActorErrors_Protobuf(t *testing.T) {
	r := newRefusal(t, "too late")
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a")), start(t, on(n, "b"))
		ask := replies(t, a, b, map[string]any{"itself": r, "wrapped": fmt.Errorf("cart 7: %w", r)})
		for _, what := range []string{"itself", "wrapped"} {
			_, err := ask(what)
			got, ok := errors.AsType[refusal](err)
			if assert.True(t, ok, "%s: %v", what, err) {
				assert.Equal(t, "too late", got.Error())
			}
		}
	})
}
