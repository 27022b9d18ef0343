package codec

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const orderFile = `name: "order.proto" syntax: "proto3"
	enum_type { name: "Phase" value { name: "OPEN" number: 0 } value { name: "PAID" number: 1 } }
	message_type { name: "Order"
		field { name: "total_cents" number: 1 type: TYPE_INT64 }
		field { name: "phase" number: 2 type: TYPE_ENUM type_name: "Phase" }
		field { name: "parts" number: 3 type: TYPE_MESSAGE type_name: "Order" label: LABEL_REPEATED }
		field { name: "note" number: 4 type: TYPE_STRING }
		field { name: "card" number: 5 type: TYPE_STRING oneof_index: 0 }
		field { name: "voucher" number: 6 type: TYPE_BYTES oneof_index: 0 }
		oneof_decl { name: "payment" }
	}`

func order(t *testing.T, replacements ...string) protoreflect.MessageDescriptor {
	t.Helper()
	var d descriptorpb.FileDescriptorProto
	require.NoError(t, prototext.Unmarshal([]byte(strings.NewReplacer(replacements...).Replace(orderFile)), &d))
	file, err := protodesc.NewFile(&d, nil)
	require.NoError(t, err)
	return file.Messages().Get(0)
}

func TestDifference_Protobuf(t *testing.T) {
	for _, row := range []struct {
		name, old, now string
		want           string // empty if the change is compatible
	}{
		{name: "rename a field", old: "total_cents", now: "cents", want: ".totalCents was removed"},
		{name: "keep its JSON name", old: `"total_cents"`, now: `"cents" json_name: "totalCents"`},
		{name: "renumber a field", old: "number: 4", now: "number: 9"},
		{name: "rename a message", old: "Order", now: "Purchase"},
		{name: "rename a oneof", old: "payment", now: "means"},
		{name: "add a field", old: "oneof_decl", now: `field { name: "x" number: 7 type: TYPE_BOOL } oneof_decl`},
		{name: "change a type", old: "TYPE_INT64", now: "TYPE_DOUBLE", want: "to float64"},
		{name: "make a field repeated", old: "number: 4", now: "number: 4 label: LABEL_REPEATED", want: "to list"},
		{name: "move into a oneof", old: "number: 4", now: "number: 4 oneof_index: 0", want: "oneof"},
		{name: "add a value", old: `number: 1 }`, now: `number: 1 } value { name: "HELD" number: 2 }`},
		{name: "rename a value", old: "PAID", now: "SETTLED", want: "lost its value PAID"},
		{name: "renumber a value", old: `number: 1 }`, now: `number: 2 }`, want: "PAID from 1 to 2"},
		{name: "remove a value", old: `value { name: "PAID" number: 1 }`, want: "lost its value PAID"},
	} {
		var d shapeComparison
		d.compare("", messageShape(order(t), nil), messageShape(order(t, row.old, row.now), nil))
		if row.want == "" {
			assert.Empty(t, d.Breaking, row.name)
		} else {
			assert.Contains(t, strings.Join(d.Breaking, "\n"), row.want, row.name)
		}
	}
}

func TestSample_IsValidProtobuf(t *testing.T) {
	d := order(t)
	var all []string
	for _, data := range slices.Concat(messageShape(d, nil).samples()) {
		require.NoError(t, unmarshal(data, dynamicpb.NewMessage(d)))
		all = append(all, string(data))
	}
	assert.Equal(t, []string{
		`{"card":"1","note":"2","phase":1,"totalCents":"24000"}`,
		`{"card":"1","note":"2","phase":0,"totalCents":"24000"}`,
		`{"note":"1","phase":1,"totalCents":"18000","voucher":"NA=="}`,
		`{}`, `{"card":""}`, `{"parts":[]}`,
	}, all)
}

func TestSample_IsValidWrapper(t *testing.T) {
	for _, m := range []proto.Message{
		new(wrapperspb.Int32Value), new(wrapperspb.Int64Value), new(wrapperspb.UInt32Value), new(wrapperspb.UInt64Value), new(wrapperspb.BoolValue),
		new(wrapperspb.FloatValue), new(wrapperspb.DoubleValue), new(wrapperspb.StringValue), new(wrapperspb.BytesValue),
	} {
		full, sparse := messageShape(m.ProtoReflect().Descriptor(), nil).samples()
		require.Len(t, full, 1, "%T", m)
		for _, data := range slices.Concat(full, sparse) {
			require.NoError(t, unmarshal(data, m))
		}
	}
}

func TestGuesses_NestedAndProtobuf(t *testing.T) {
	type line struct{ Item, Note string }
	nested, err := New[struct{ Lines []line }](1, nil, nil, nil)
	require.NoError(t, err)
	assert.Equal(t, []any{&struct{ Lines []line }{[]line{{"tea", ""}}}, &struct{ Lines []line }{[]line{{"tea", "hot"}}}},
		nested.Guesses(1, []byte(`{"Lines":[{"Item":"tea","Noet":"hot"}]}`)))

	s := messageShape(order(t), nil)
	strays := s.unknownMembers("", parseTree([]byte(`{"total_cents":"1","extra":1}`)))
	require.Len(t, strays, 1)
	assert.NotContains(t, s.missingFields(maps.Keys(strays[0].object)), "totalCents")
}
