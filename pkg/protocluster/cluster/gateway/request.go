package gateway

import (
	"io"
	"sync/atomic"

	"google.golang.org/protobuf/proto"
)

// A stream can stay open for days, so it lets go of each form of its request once it has used it.

// A consumedBody is a request body that frees its bytes once they have been read.
type consumedBody struct{ rest []byte }

func (b *consumedBody) Read(p []byte) (int, error) {
	if len(b.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(p, b.rest)
	if b.rest = b.rest[n:]; len(b.rest) == 0 {
		b.rest = nil
	}
	return n, nil
}

func (*consumedBody) Close() error { return nil }

// A gateway keeps every request of up to smallRequest bytes for Grain-Resume, and larger ones up to a total of maxKeptBytes.
const smallRequest, maxKeptBytes = 4 << 10, 64 << 20

// keptRequests counts the bytes of the large requests that a gateway keeps.
type keptRequests struct{ bytes atomic.Int64 }

// keep returns the encoding of request, which the caller must later release. It reports false if there is no room.
func (k *keptRequests) keep(request proto.Message) (data []byte, ok bool) {
	data, err := proto.Marshal(request)
	if err != nil {
		return nil, false
	}
	if len(data) > smallRequest && k.bytes.Add(int64(len(data))) > maxKeptBytes {
		k.release(data)
		return nil, false
	}
	return data, true
}

func (k *keptRequests) release(data []byte) {
	if len(data) > smallRequest {
		k.bytes.Add(-int64(len(data)))
	}
}
