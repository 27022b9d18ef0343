package mapfield

import (
	"cmp"
	"encoding"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// An order keeps the sorted keys of a table between two loops. Its slices are replaced instead of changed, so a loop can keep using
// them. They may have keys that have been deleted. A nil order keeps nothing.
type order struct {
	sorted  []string // nil until a loop needs it, and again after many changes
	added   []string // the keys that sorted lacks, in order too
	changes int      // the number of keys that have been added or removed since sorted was made
}

// Keys returns the keys in order, starting at *first unless that is nil. It opens no entry, and leaves out the keys that the loop adds.
func (t *Table) Keys(first *string) iter.Seq[string] {
	return func(yield func(string) bool) {
		if t.Len() == 0 {
			return
		}
		compare := t.keyOrder()
		compareToFirst := compare
		if t.hasTimeKeys() {
			compareToFirst = compareInstants // first may be in any zone
		}
		from := func(keys []string) []string {
			if first == nil {
				return keys
			}
			i, _ := slices.BinarySearchFunc(keys, *first, compareToFirst)
			return keys[i:]
		}

		additions := t.additions
		next, other := t.sortedKeys()
		next, other = from(next), from(other)
		for len(next)+len(other) > 0 {
			if len(next) == 0 || len(other) > 0 && compare(other[0], next[0]) < 0 {
				next, other = other, next
			}
			key := next[0]
			if t.has(key) && t.entries[key].addition <= additions && !yield(key) {
				return
			}
			next = next[1:]
		}
	}
}

// sortedKeys returns two sorted lists, one of which has each key.
func (t *Table) sortedKeys() (sorted, added []string) {
	o := t.order
	if o == nil {
		return slices.SortedFunc(maps.Keys(t.entries), t.keyOrder()), nil
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if o.sorted == nil {
		*o = order{sorted: slices.SortedFunc(maps.Keys(t.entries), t.keyOrder())}
	}
	return o.sorted, o.added
}

// add records a new key of t.
func (o *order) add(t *Table, key string) {
	if o == nil || o.sorted == nil {
		return
	}
	compare := t.keyOrder()
	_, inSorted := slices.BinarySearchFunc(o.sorted, key, compare)
	if i, inAdded := slices.BinarySearchFunc(o.added, key, compare); !inSorted && !inAdded {
		o.added = slices.Insert(slices.Clip(o.added), i, key)
	}
	o.noteChange()
}

// noteChange records that a key has been added or removed. Each change makes added slower to copy, or a loop longer, so after
// a number that grows with the square root of the keys, the next loop sorts them all again.
func (o *order) noteChange() {
	const factor = 64
	o.changes++
	if o.changes*o.changes > factor*len(o.sorted) {
		*o = order{}
	}
}

// keyOrder returns the function that compares the text of two keys.
func (t *Table) keyOrder() func(a, b string) int {
	key := t.typ.Key()
	switch {
	case t.hasTimeKeys():
		return func(a, b string) int { return cmp.Or(compareInstants(a, b), strings.Compare(a, b)) }
	case key.Kind() == reflect.String, key.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return strings.Compare
	}
	return compareIntegers
}

func (t *Table) hasTimeKeys() bool { return t.typ.Key() == reflect.TypeFor[time.Time]() }

// compareInstants compares two times in the format of RFC 3339, whose text doesn't sort, because it omits trailing zeros.
// A key that is no such time comes first, and fails the loop that reaches it.
func compareInstants(a, b string) int {
	timeA, _ := time.Parse(time.RFC3339, a)
	timeB, _ := time.Parse(time.RFC3339, b)
	return timeA.Compare(timeB)
}

// compareIntegers compares two decimal integers without leading zeros.
func compareIntegers(a, b string) int {
	byMagnitude := cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
	switch aIsNegative, bIsNegative := strings.HasPrefix(a, "-"), strings.HasPrefix(b, "-"); {
	case aIsNegative && bIsNegative:
		return -byMagnitude
	case aIsNegative:
		return -1
	case bIsNegative:
		return 1
	}
	return byMagnitude
}
