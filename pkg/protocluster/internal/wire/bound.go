package wire

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// ReadSignals decodes up to BatchCount signals from another node.
func ReadSignals(raw []byte) ([]*remotepb.Signal, error) {
	if err := checkFieldCounts(raw, BatchCount); err != nil {
		return nil, err
	}
	var all remotepb.Signals
	err := proto.Unmarshal(raw, &all)
	return all.Signals, err
}

// checkFieldCounts scans an encoded message and fails if any field occurs more than limit times.
// This keeps a few megabytes of tiny fields from decoding into gigabytes of structs.
func checkFieldCounts(raw []byte, limit int) error {
	var seen [16]int
	for len(raw) > 0 {
		number, _, n := protowire.ConsumeField(raw)
		if n < 0 {
			return protowire.ParseError(n)
		}
		field := min(number, 15) // unknown fields share index 15
		if seen[field]++; seen[field] > limit {
			return fmt.Errorf("more than %d occurrences of field %d", limit, number)
		}
		raw = raw[n:]
	}
	return nil
}
