package cluster_test

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// service returns a service descriptor with one method per map entry. Each method's
// request has a single field of the given type.
func service(t testing.TB, reply string, methods map[string]descriptorpb.FieldDescriptorProto_Type) protoreflect.ServiceDescriptor {
	t.Helper()
	file := &descriptorpb.FileDescriptorProto{
		Name: new("x.proto"), Package: new("x"), Syntax: new("proto3"),
		MessageType: []*descriptorpb.DescriptorProto{{Name: new("A")}, {Name: new("B")}},
		Service:     []*descriptorpb.ServiceDescriptorProto{{Name: new("S")}},
	}
	for name, field := range methods {
		file.MessageType = append(file.MessageType, &descriptorpb.DescriptorProto{Name: new(name + "Request"),
			Field: []*descriptorpb.FieldDescriptorProto{{Name: new("f"), Number: proto.Int32(1), Type: field.Enum(),
				Label: descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL.Enum()}}})
		file.Service[0].Method = append(file.Service[0].Method, &descriptorpb.MethodDescriptorProto{
			Name: new(name), InputType: new(".x." + name + "Request"), OutputType: new(".x." + reply)})
	}
	f, err := protodesc.NewFile(file, nil)
	require.NoError(t, err)
	return f.Services().Get(0)
}

type fields = map[string]descriptorpb.FieldDescriptorProto_Type

// A joining member warns about incompatible services, and only about those.
func TestJoin_WarnsAboutIncompatibleService(t *testing.T) {
	const (
		number = descriptorpb.FieldDescriptorProto_TYPE_INT64
		other  = descriptorpb.FieldDescriptorProto_TYPE_UINT32
		text   = descriptorpb.FieldDescriptorProto_TYPE_STRING
	)
	for name, row := range map[string]struct {
		reply string
		has   fields
		want  string
	}{
		"identical":               {"A", fields{"Add": number}, ""},
		"added method":            {"A", fields{"Add": number, "Remove": text}, ""},
		"no common methods":       {"A", fields{"Remove": text}, ""},
		"compatible field type":   {"A", fields{"Add": other}, ""},
		"incompatible field type": {"A", fields{"Add": text}, "x.AddRequest field 1 is string here, but is number there"},
		"different reply type":    {"B", fields{"Add": number}, "Add takes x.AddRequest and returns x.B here, but takes x.AddRequest and returns x.A there"},
	} {
		t.Run(name, func(t *testing.T) {
			kind := newRecorder().kind("user")
			kind.Service = service(t, "A", fields{"Add": number})
			log := new(logs)
			testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
				assert.Empty(t, log.String(), "a single member should log nothing")
				c.Add(func(c *cluster.Config) { c.Kinds[0].Service = service(t, row.reply, row.has) })
				testkit.Advance(time.Second)
				if row.want == "" {
					assert.NotContains(t, log.String(), "incompatible version of a service")
				} else {
					assert.Contains(t, log.String(), row.want)
				}
			}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))))
		})
	}
}

// A member that joins a large cluster compares its services with only a few members.
func TestJoin_ComparesServiceWithFewMembers(t *testing.T) {
	has := fields{"Add": descriptorpb.FieldDescriptorProto_TYPE_INT64}
	kind := newRecorder().kind("user")
	kind.Service = service(t, "A", has)
	log := new(logs)
	testkit.Run(t, 8, func(t *testing.T, c *testkit.Cluster) {
		testkit.Advance(time.Second)
		c.Add(func(c *cluster.Config) { c.Kinds[0].Service = service(t, "B", has) })
		testkit.Advance(time.Second)
		assert.Equal(t, 5, strings.Count(log.String(), "incompatible version of a service"))
	}, testkit.WithKinds(kind), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))))
}
