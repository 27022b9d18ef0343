package link

import (
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// codec is gRPC's protobuf codec, except that it writes batches directly into gRPC's send
// buffers and reads them from its receive buffers. The frames are the same, but each side
// avoids two copies.
type codec struct {
	encoding.CodecV2
	buffers *buffers
}

func newCodec(b *buffers) codec { return codec{encoding.GetCodecV2(proto.Name), b} }

// Marshal encodes an *outbound or any protobuf message.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if o, ok := v.(*outbound); ok {
		frame := mem.BufferSlice{mem.NewBuffer(o.frame, o.pool)}
		if o.payload != nil {
			frame = append(frame, mem.NewBuffer(o.payload, o.pool))
		}
		return frame, nil
	}
	return c.CodecV2.Marshal(v)
}

// outbound is an encoded frame and the pool that its buffers return to.
type outbound struct {
	frame   *[]byte
	payload *[]byte // the rest of the frame, if it is in a separate buffer
	pool    mem.BufferPool
}

// inbound is a received frame.
type inbound struct {
	remotepb.Frame
	bytes mem.Buffer // the buffer that Batch points into, or nil if Batch was copied
}

// release frees the buffer behind Batch.
func (f *inbound) release() {
	if f.bytes != nil {
		f.bytes.Free()
		f.bytes, f.Batch = nil, nil
	}
}

// Unmarshal decodes into a released *inbound or any protobuf message.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	f, ok := v.(*inbound)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}
	buf := data.MaterializeToBuffer(c.buffers)
	if batch, ok := wire.BatchOf(buf.ReadOnlyData()); ok {
		f.Reset()
		f.Batch, f.bytes = batch, buf
		return nil
	}
	buf.Free()
	return c.CodecV2.Unmarshal(data, &f.Frame)
}
