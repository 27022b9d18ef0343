package link

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// Members of v0.17.0 send and expect these bytes.
func TestUnreachedSignals_KeepTheirBytes(t *testing.T) {
	for want, signal := range map[string]*remotepb.Signal{
		"\x08\x05\x2a\x04\x12\x02no\x32\x03n:1": unreachableReport("n:1", "no"),
		"\x08\x05\x32\x03n:1":                   probeRequest("n:1"),
	} {
		if got, err := proto.Marshal(signal); err != nil || string(got) != want {
			t.Errorf("Marshal(%v) = %q, %v; want %q", signal, got, err, want)
		}
	}
}
