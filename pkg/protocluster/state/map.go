package state

import (
	"fmt"
	"iter"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/mapfield"
)

// A Map is a field of a state for a collection that grows. It behaves like a map[K]*V with sorted keys, but each entry is stored in a row
// of its own, so a call costs only as much as the entries that it uses. They are saved and rolled back together with the rest of the state.
// An activation reads all the rows, and [WithMaxSize] counts them, but an entry is decoded only for a call that uses it.
//
// The zero value is an empty map that is ready to use. To delete all entries, assign it. Like a copy of an ordinary map, a
// copy of a Map that has entries, or that is in a handler's state, refers to the same entries.
//
// To change a value, change what the pointer from [Map.Get], [Map.All] or [Map.From] points to. The pointer is valid until the handler and
// its continuations have ended, so keep a key instead if you need the entry later. The next call gets a new value, as it would after
// a load. A later change through the pointer is discarded, and fails its call if the pointer is among the last few. Older ones are
// checked as often as a state is after [ReadOnly], and before the actor stops.
//
// If an entry has a field that V lacks, or can't be decoded, its row is kept. Getting its value ends the handler with a panic, and the call
// fails with [ErrRefused] even if the handler recovers. Len and Keys include the entry, and Set and Delete work on it.
//
// A Map must be a field of the state's own struct. It can't be nested in another value, or be part of a [Journal]. Join refuses such
// a type, and a store that is not based on package memory, sqlite or postgres.
//
// K is a string, an integer, or a type with the methods MarshalText and UnmarshalText. Two keys are equal if their text is, and
// the methods of a Map panic if MarshalText fails. A save fails if the text has more than 1,000 bytes, a NUL byte or invalid UTF-8.
//
// The JSON of a Map is that of a map[K]V. A stored map[K]V or map[K]*V therefore loads into a Map, which its next save moves into
// rows. From then on, a program that declares an ordinary map refuses to load that state.
type Map[K comparable, V any] struct { //nolint:recvcheck // a copy can be read and encoded, as that of an ordinary map can
	// Package mapfield relies on the order of these fields.
	_     [0]map[K]*V
	table *mapfield.Table `undo:"-"`
}

// Get returns the value of key, or nil if there is none. Changes to the value are saved.
func (m Map[K, V]) Get(key K) *V {
	value, _ := m.table.Get(textOf(key)).(*V)
	return value
}

// Set makes value the value of key. Until the handler and its continuations have ended, it is part of the state, like a pointer from
// [Map.Get]. A nil value deletes the key.
func (m *Map[K, V]) Set(key K, value *V) {
	if value == nil {
		m.Delete(key)
		return
	}
	m.allocated().Set(textOf(key), value)
}

// Delete deletes key, if it has a value.
func (m Map[K, V]) Delete(key K) { m.table.Delete(textOf(key)) }

// Len returns the number of entries.
func (m Map[K, V]) Len() int { return m.table.Len() }

// Keys returns the keys in order: integers and times by their value, and strings and other keys with a MarshalText method by the bytes
// of their text. The loop may add and delete entries, and doesn't visit the keys that it adds.
func (m Map[K, V]) Keys() iter.Seq[K] {
	return func(yield func(K) bool) {
		for key := range m.keysFrom(nil) {
			if !yield(key) {
				return
			}
		}
	}
}

// All is like [Map.Keys], but also returns the values, as Get does. A call pays for each value that its loop reaches.
func (m Map[K, V]) All() iter.Seq2[K, *V] { return m.entriesFrom(nil) }

// From is like [Map.All], but starts at the first key that is not less than the given one.
func (m Map[K, V]) From(key K) iter.Seq2[K, *V] { return m.entriesFrom(new(textOf(key))) }

func (m Map[K, V]) entriesFrom(first *string) iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		for key, text := range m.keysFrom(first) {
			if !yield(key, m.table.Get(text).(*V)) {
				return
			}
		}
	}
}

// keysFrom returns the keys with their text, starting at *first unless that is nil.
func (m Map[K, V]) keysFrom(first *string) iter.Seq2[K, string] {
	return func(yield func(K, string) bool) {
		for text := range m.table.Keys(first) {
			var key K
			if err := mapfield.ParseKey(text, reflect.ValueOf(&key).Elem()); err != nil {
				m.table.Fail(text, err)
			} else if !yield(key, text) {
				return
			}
		}
	}
}

// IsZero reports whether m is empty, for the tag option omitzero.
func (m Map[K, V]) IsZero() bool { return m.Len() == 0 }

// MarshalJSON encodes m as a JSON object.
func (m Map[K, V]) MarshalJSON() ([]byte, error) { return m.table.MarshalJSON() }

// UnmarshalJSON adds the entries of a JSON object to m.
func (m *Map[K, V]) UnmarshalJSON(data []byte) error {
	return mapfield.Decode[K, V](m.allocated(), data)
}

func (m *Map[K, V]) allocated() *mapfield.Table {
	if m.table == nil {
		m.table = mapfield.NewTable(reflect.TypeFor[map[K]*V]())
	}
	return m.table
}

func textOf[K comparable](key K) string {
	text, err := mapfield.FormatKey(reflect.ValueOf(&key).Elem())
	if err != nil {
		panic(fmt.Errorf("state: the key of a Map: %w", err)) //nolint:forbidigo // as an ordinary map does for a key that it can't hash
	}
	return text
}
