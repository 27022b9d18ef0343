package codec

import (
	"bytes"

	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file encodes a journal's snapshots, and tells whether a stored one is out of date.

// Snapshot returns the row to store for the state of a journal.
func (c *Codec) Snapshot(v any) (driver.Value, error) { return AsValue(c.PrepareValue(v)) }

// WritesAs reports whether this program would write v, which it has read from a snapshot, exactly as it is stored. It ignores an
// order that is not fixed, and the empty maps that Snapshot adds, because a Lift or UnmarshalJSON function may make or drop those.
func (c *Codec) WritesAs(v any, snapshot driver.Value) bool {
	if snapshot.JSON == nil {
		return true
	}
	version, data, err := c.PrepareValue(v)
	if err != nil || version != snapshot.Type {
		return false
	}

	matches := func(now, stored []byte) bool {
		return bytes.Equal(now, stored) || c.lower == nil && c.UnorderedHash(now) == c.UnorderedHash(stored) && c.EncodingVaries(v)
	}
	if matches(data, snapshot.JSON) {
		return true
	}

	_, data, err = c.prepareValue(v, marshal)
	if mayHaveAddedMaps := len(snapshot.JSON) > len(data); err != nil || !mayHaveAddedMaps {
		return err == nil && matches(data, snapshot.JSON)
	}
	now, stored := parseTree(data), parseTree(snapshot.JSON)
	dropAddedMaps(stored, now)
	return matches(encodeTree(now), encodeTree(stored))
}

// dropAddedMaps deletes the empty members of the tree stored (tree.go) that the tree plain lacks.
func dropAddedMaps(stored, plain any) {
	switch stored := stored.(type) {
	case []any:
		elements, _ := plain.([]any)
		for i := range min(len(stored), len(elements)) {
			dropAddedMaps(stored[i], elements[i])
		}
	case map[string]any:
		members, _ := plain.(map[string]any)
		for name, member := range stored {
			counterpart, inPlain := members[name]
			dropAddedMaps(member, counterpart)
			if !inPlain && isEmptyTree(member) {
				delete(stored, name)
			}
		}
	}
}

// isEmptyTree reports whether tree is one of the forms that an empty map takes, with or without a marshaler.
func isEmptyTree(tree any) bool {
	switch tree := tree.(type) {
	case []any:
		return len(tree) == 0
	case map[string]any:
		return len(tree) == 0
	default:
		return tree == nil || tree == ""
	}
}
