package reporter

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Calls are stored under a method's original name, so a pause under its current one would have no effect.
func TestStoredName_IsTheOriginalName(t *testing.T) {
	const originalMethod = 507302
	options := new(descriptorpb.MethodOptions)
	options.ProtoReflect().SetUnknown(protowire.AppendString(protowire.AppendTag(nil, originalMethod, protowire.BytesType), "Bill"))
	file, err := protodesc.NewFile(&descriptorpb.FileDescriptorProto{
		Name: new("order.proto"), MessageType: []*descriptorpb.DescriptorProto{{Name: new("M")}},
		Service: []*descriptorpb.ServiceDescriptorProto{{Name: new("Order"), Method: []*descriptorpb.MethodDescriptorProto{
			{Name: new("Charge"), InputType: new(".M"), OutputType: new(".M"), Options: options},
		}}},
	}, nil)
	require.NoError(t, err)
	w := Kind{descriptor: file.Services().Get(0), Methods: []string{"Bill", "Charge"}}
	for typed, want := range map[string]string{"Charge": "Bill", "Bill": "Bill", "Other": "Other", "": ""} {
		assert.Equal(t, want, w.StoredName(typed), typed)
	}
}
