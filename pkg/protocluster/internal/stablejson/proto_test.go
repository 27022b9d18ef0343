package stablejson_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

func FuzzMarshalProto(f *testing.F) {
	for _, s := range []string{"", " ", `a, b`, `"`, `\`, `\", "`, `\\`, "\n\u2028 <é>"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		m, err := structpb.NewValue(map[string]any{s: []any{s, 1.5, nil, s}, "z": map[string]any{}})
		if err != nil {
			t.Skip()
		}
		var want bytes.Buffer
		text, _ := protojson.Marshal(m)
		_ = json.Compact(&want, text)
		if got, err := stablejson.MarshalProto(protojson.MarshalOptions{}, m); err != nil || !bytes.Equal(got, want.Bytes()) {
			t.Errorf("got %s, %v; want %s", got, err, &want)
		}
	})
}

func TestMarshalProto_DoesNotCopyItsText(t *testing.T) {
	m := structpb.NewStringValue(strings.Repeat("a, b", 20))
	plain := testing.AllocsPerRun(100, func() { _, _ = protojson.Marshal(m) })
	if got := testing.AllocsPerRun(100, func() { _, _ = stablejson.MarshalProto(protojson.MarshalOptions{}, m) }); got > plain {
		t.Errorf("MarshalProto made %v allocations, want at most the %v of protojson", got, plain)
	}
}
