package gateway

import (
	"bytes"
	"hash/maphash"
	"sync/atomic"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxCachedBytes limits the combined size of a cached message's two encodings, so a cache holds at most 8 MiB.
const cacheSlots, maxCachedBytes = 256, 32 << 10

// A jsonCache holds the JSON of the messages that one method has streamed lately. A grain usually sends each to many viewers, and
// JSON takes far longer to produce than the binary encoding, by which the cache recognizes a copy. It is safe for concurrent use.
type jsonCache struct {
	seed  maphash.Seed
	slots [cacheSlots]atomic.Pointer[cachedJSON]
}

type cachedJSON struct {
	of           protoreflect.MessageDescriptor // an interceptor may send another type
	binary, json []byte
}

func newJSONCache() *jsonCache { return &jsonCache{seed: maphash.MakeSeed()} }

// marshal returns the JSON of m, which the caller must not modify.
func (c *jsonCache) marshal(m proto.Message) ([]byte, error) {
	binary, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return nil, err
	}
	of := m.ProtoReflect().Descriptor()
	slot := &c.slots[maphash.Bytes(c.seed, binary)%cacheSlots]
	if cached := slot.Load(); cached != nil && cached.of == of && bytes.Equal(cached.binary, binary) {
		return cached.json, nil
	}
	json, err := codec("json").Marshal(m)
	if err == nil && len(binary)+len(json) <= maxCachedBytes {
		slot.Store(&cachedJSON{of, binary, json})
	}
	return json, err
}
