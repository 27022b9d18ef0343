package grain

import (
	"time"

	"google.golang.org/protobuf/proto"
)

const (
	maxBurstBytes = 1 << 20
	maxBurstTime  = 10 * time.Second
	// minMessageBytes is what a small message counts as, since it takes more memory than its encoding.
	minMessageBytes = 256
)

// A burst measures the messages that a stream has queued beyond its buffer, since that last had room. It gives a
// reader time to catch up, and bounds the memory of one that doesn't. The zero value is an empty burst.
type burst struct {
	began time.Time
	bytes int
}

func (b *burst) add(message any) {
	if b.bytes == 0 {
		b.began = time.Now()
	}
	m, _ := message.(proto.Message)
	b.bytes += max(proto.Size(m), minMessageBytes)
}

func (b *burst) exceedsLimits() bool {
	return b.bytes > maxBurstBytes || b.bytes > 0 && time.Since(b.began) > maxBurstTime
}
