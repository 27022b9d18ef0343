package link

import (
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// A codec converts frames to and from bytes for gRPC, which calls it for every frame. It extends gRPC's protobuf codec with a shortcut
// for the frames that hold a batch of messages:
//
//   - A lane's writer encodes such a frame itself, and passes it as an *outgoingFrame. Marshal hands its buffers to gRPC as they are.
//   - A reader passes an *incomingFrame. Unmarshal lets its batch point into the received bytes.
//
// The bytes on the network are the same, but each side avoids two copies.
type codec struct {
	encoding.CodecV2
	buffers *bufferPool
}

// An outgoingFrame is a frame that is already encoded.
type outgoingFrame struct {
	head    *[]byte        // the whole frame, or the part before payload
	payload *[]byte        // the rest of a large frame; otherwise nil
	pool    mem.BufferPool // gRPC puts each buffer there when it has written it
}

// An incomingFrame is a frame that has been received. It can be reused after release.
type incomingFrame struct {
	remotepb.Frame
	buffer mem.Buffer // the buffer that Frame.Batch points into, or nil if the frame was decoded normally
}

// release returns the frame's buffer to its pool. Its batch must not be used afterward.
func (f *incomingFrame) release() {
	if f.buffer != nil {
		f.buffer.Free()
		f.buffer, f.Batch = nil, nil
	}
}

func newCodec(b *bufferPool) codec { return codec{encoding.GetCodecV2(proto.Name), b} }

// Marshal encodes an *outgoingFrame or any protobuf message.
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

// Unmarshal decodes data into a new or released *incomingFrame, or into any protobuf message.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	in, ok := v.(*incomingFrame)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}

	buf := data.MaterializeToBuffer(c.buffers) // joins the pieces of data, if there are several
	if batch, ok := wire.BatchOf(buf.ReadOnlyData()); ok {
		in.Reset()
		in.Batch = batch
		in.buffer = buf
		return nil
	}

	// It is another kind of frame, such as a heartbeat.
	buf.Free()
	return c.CodecV2.Unmarshal(data, &in.Frame)
}
