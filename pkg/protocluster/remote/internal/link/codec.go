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
	buffers *bufferPool
}

func newCodec(b *bufferPool) codec { return codec{encoding.GetCodecV2(proto.Name), b} }

// Marshal encodes an *outbound or any protobuf message.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	if out, ok := v.(*outgoingFrame); ok {
		frame := mem.BufferSlice{mem.NewBuffer(out.head, out.pool)}
		if out.payload != nil {
			frame = append(frame, mem.NewBuffer(out.payload, out.pool))
		}
		return frame, nil
	}
	return c.CodecV2.Marshal(v)
}

// outgoingFrame is an encoded frame and the pool that its buffers return to.
type outgoingFrame struct {
	head    *[]byte
	payload *[]byte // the rest of the frame, if it is in a separate buffer
	pool    mem.BufferPool
}

// incomingFrame is a received frame.
type incomingFrame struct {
	remotepb.Frame
	buffer mem.Buffer // the buffer that Batch points into, or nil if Batch was copied
}

// release frees the buffer behind Batch.
func (f *incomingFrame) release() {
	if f.buffer != nil {
		f.buffer.Free()
		f.buffer, f.Batch = nil, nil
	}
}

// Unmarshal decodes into a released *inbound or any protobuf message.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	in, ok := v.(*incomingFrame)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}
	buf := data.MaterializeToBuffer(c.buffers)
	if batch, ok := wire.BatchOf(buf.ReadOnlyData()); ok {
		in.Reset()
		in.Batch, in.buffer = batch, buf
		return nil
	}
	buf.Free()
	return c.CodecV2.Unmarshal(data, &in.Frame)
}
