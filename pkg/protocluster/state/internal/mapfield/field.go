package mapfield

import (
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file finds the table of a state.Map by reflection. That type is a struct with exactly two fields: an empty array of map[K]*V,
// which only carries the types, and a *Table.

const (
	typesField = iota
	tableField
)

// IsMap reports whether t is a state.Map.
func IsMap(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.NumField() == tableField+1 && t.Field(tableField).Type == reflect.TypeFor[*Table]()
}

// OrdinaryType returns map[K]*V for the type state.Map[K, V].
func OrdinaryType(t reflect.Type) reflect.Type { return t.Field(typesField).Type.Elem() }

// TableOf returns the table of the state.Map m.
func TableOf(m reflect.Value) *Table { return (*Table)(m.Field(tableField).UnsafePointer()) }

// A Field is a state.Map in the type of a state. The argument state of its methods points to a value of that type.
type Field struct {
	Name   string       // in JSON
	Path   string       // for errors, as in "shop.Stock.Products"
	Index  []int        // for reflect.Value.FieldByIndex; it leads through no pointer
	Type   reflect.Type // map[K]*V
	Values ValueRules
}

// ValueRules are the rules of package codec for the values of one Field.
type ValueRules interface {
	// Check returns an error unless the values, which are listed by their keys, would load as they are.
	Check(values map[string]any) error
	// MayHideChanges reports whether a value can become unstorable without a change to its JSON.
	MayHideChanges() bool
	// CopyIfUnstored returns nil unless the values have fields that are not stored, such as a cache. It then returns a copy of value
	// that shares only what those refer to.
	CopyIfUnstored(value any) any
	// LoadsExactly reports whether no code can tell a value from its stored copy.
	LoadsExactly() bool
	// OnlyReordered reports whether data, the JSON of value, means the same as earlier, although its bytes are in another order.
	OnlyReordered(value any, data, earlier string) bool
	// SameData reports whether value has the data of the JSON earlier. It takes a nil map or slice for an empty one.
	SameData(value any, earlier string) bool
}

// Table returns the table that the field has in state.
func (f *Field) Table(state any) *Table { return TableOf(f.in(state)) }

func (f *Field) in(state any) reflect.Value {
	return reflect.ValueOf(state).Elem().FieldByIndex(f.Index)
}

func (f *Field) setTable(state any, t *Table) {
	deepcopy.Field(f.in(state), tableField).Set(reflect.ValueOf(t))
}

// ShareView gives the field in the state to a read-only view of its entries in from. The view returns each value as a load would.
func (f *Field) ShareView(from, to any) {
	t := f.Table(from)
	if t != nil {
		f.setTable(to, &Table{typ: t.typ, entries: t.entries, length: t.length, additions: t.additions,
			isView: true, field: f, order: t.order})
	}
}

// Fields are all the maps of a state's type.
type Fields []Field

// WithMarkers returns a shallow copy of state, whose JSON has a marker in place of each map with entries.
func (fs Fields) WithMarkers(state any) any {
	return fs.copyWith(state, &Table{isMarker: true, length: 1}) // a length keeps omitzero from leaving it out
}

// WithoutEntries returns a shallow copy of state whose maps are empty.
func (fs Fields) WithoutEntries(state any) any { return fs.copyWith(state, nil) }

// copyWith returns a shallow copy of state, in which substitute replaces each table that has entries.
func (fs Fields) copyWith(state any, substitute *Table) any {
	if len(fs) == 0 {
		return state
	}
	copied := reflect.New(reflect.TypeOf(state).Elem())
	copied.Elem().Set(reflect.ValueOf(state).Elem())
	for i := range fs {
		if fs[i].Table(state).Len() > 0 {
			fs[i].setTable(copied.Interface(), substitute)
		}
	}
	return copied.Interface()
}
