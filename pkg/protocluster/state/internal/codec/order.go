package codec

import "bytes"

// A MarshalJSON method that ranges over a map encodes one value in several ways.

// Anagram returns a hash of the encoding data that ignores the order of its bytes. It returns 0 if the
// type's encoding has a fixed order.
func (c *Codec) Anagram(data []byte) (sum uint64) {
	if c.risk == safe {
		return 0
	}
	for _, b := range data {
		x := (uint64(b) + 1) * 0x9e3779b97f4a7c15
		sum += (x ^ x>>29) * x
	}
	return sum
}

// Varies reports whether v has another encoding than data. It is slow if v has none.
func (c *Codec) Varies(v any, data []byte) bool {
	const attempts = 200 // a map with two keys yields its rarer order once in eight times
	for i := 0; i < attempts && c.risk != safe; i++ {
		if again, err := c.Encode(v); err == nil && !bytes.Equal(again, data) {
			return true
		}
	}
	return false
}

// reorders reports whether now, the stored form of v, seems to differ from earlier only because it has no fixed order.
func (c *Codec) reorders(v any, now, earlier []byte) bool {
	return c.lower == nil && c.Anagram(now) == c.Anagram(earlier) && c.Varies(v, now)
}
