package gateway

import (
	"bytes"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// The sizes limit a cached message's two encodings together. Only the first largeSlots hold large messages, so a cache
// holds less than 16 MiB.
const (
	cacheSlots, maxCachedBytes = 256, 32 << 10
	largeSlots, maxLargeBytes  = 16, 512 << 10
)

// A jsonCache holds the JSON of the messages that one method has streamed lately. A grain usually sends each to many viewers, and
// JSON takes far longer to produce than the binary encoding, by which the cache recognizes a copy. It is safe for concurrent use.
type jsonCache struct {
	seed  maphash.Seed
	spare sync.Pool // of *[]byte, for the binary encoding during a lookup
	slots [cacheSlots]atomic.Pointer[cachedJSON]
}

type cachedJSON struct {
	of           protoreflect.MessageDescriptor // an interceptor may send another type
	binary, json []byte
}

func newJSONCache() *jsonCache {
	return &jsonCache{seed: maphash.MakeSeed(), spare: sync.Pool{New: func() any { return new([]byte) }}}
}

// marshal returns the JSON of m, which the caller must not modify.
func (c *jsonCache) marshal(m proto.Message) ([]byte, error) {
	scratch := c.spare.Get().(*[]byte)
	defer c.spare.Put(scratch)
	binary, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(*scratch, m)
	if err != nil {
		return nil, err
	}
	if len(binary) <= maxLargeBytes {
		*scratch = binary[:0]
	}
	of := m.ProtoReflect().Descriptor()
	hash := maphash.Bytes(c.seed, binary)
	small, large := &c.slots[hash%cacheSlots], &c.slots[hash%largeSlots]
	for _, cached := range [...]*cachedJSON{small.Load(), large.Load()} {
		if cached != nil && cached.of == of && bytes.Equal(cached.binary, binary) {
			return cached.json, nil
		}
	}
	json, err := codec("json").marshal(m)
	if err != nil {
		return nil, err
	}
	if size := len(binary) + len(json); size <= maxCachedBytes {
		small.Store(&cachedJSON{of, bytes.Clone(binary), json})
	} else if size <= maxLargeBytes {
		large.Store(&cachedJSON{of, bytes.Clone(binary), json})
	}
	return json, nil
}
