package grainoptions_test

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/runtime/protoimpl"

	"github.com/protocluster/workshop/internal/grainoptions"
)

// A program need not link descriptorpb, so this package's tests must not import it, even indirectly.
func TestMethod_WorksInAMinimalBinary(t *testing.T) {
	field := func(number protowire.Number, value string) string {
		return string(protowire.AppendString(protowire.AppendTag(nil, number, protowire.BytesType), value))
	}
	method := field(1, "Ping") + field(2, ".M") + field(3, ".M") + field(4, "") // rpc Ping(M) returns (M) {}
	file := field(1, "ping.proto") + field(4, field(1, "M")) + field(6, field(1, "Pinger")+field(2, method))
	builder := protoimpl.DescBuilder{RawDescriptor: []byte(file), FileRegistry: new(protoregistry.Files)} // the global one accepts a file only once
	ping := builder.Build().File.Services().Get(0).Methods().Get(0)
	if got := grainoptions.Method(ping); got != "Ping" {
		t.Errorf("Method = %q, want Ping", got)
	}
}
