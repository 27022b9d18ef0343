package stablejson

import (
	"encoding"
	"encoding/json"
	"reflect"
	"sync"
)

// A plan is what the encoder and the decoder need to know about a type. It is immutable.
type plan struct {
	byValue   method      // encodes a value that is not addressable
	byAddress method      // encodes one that is
	elem      *plan       // of a pointer, slice, array or map
	fields    []field     // of a struct
	portable  func() bool // see isPortable
	fallible  func() bool // see isFallible
}

// A method identifies the marshaler of a type.
type method uint8

const (
	noMethod method = iota
	marshalJSON
	marshalText
)

// plans caches a *plan for each reflect.Type. It is global because a plan depends on nothing but its type.
var plans sync.Map //nolint:gochecknoglobals // see above

func planOf(t reflect.Type) *plan {
	p, ok := plans.Load(t)
	if !ok {
		p, _ = plans.LoadOrStore(t, planner{}.plan(t))
	}
	return p.(*plan)
}

// A planner holds the plans that have been started, to which a recursive type refers.
type planner map[reflect.Type]*plan

func (pl planner) plan(t reflect.Type) *plan {
	if p := pl[t]; p != nil {
		return p
	}
	p := &plan{byValue: methodOf(t), byAddress: methodOf(reflect.PointerTo(t))}
	p.portable = sync.OnceValue(func() bool { return isPortable(t, map[reflect.Type]bool{}) })
	p.fallible = sync.OnceValue(func() bool { return isFallible(t, map[reflect.Type]bool{}) })
	pl[t] = p
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		p.elem = pl.plan(t.Elem())
	case reflect.Struct:
		p.fields = fieldsOf(t)
		for i, f := range p.fields {
			p.fields[i].plan = pl.plan(f.typ)
		}
	}
	return p
}

func methodOf(t reflect.Type) method {
	switch {
	case t.Implements(reflect.TypeFor[json.Marshaler]()):
		return marshalJSON
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return marshalText
	}
	return noMethod
}

func isInteger(k reflect.Kind) bool { return k >= reflect.Int && k <= reflect.Uintptr }

func isScalar(k reflect.Kind) bool {
	return k >= reflect.Bool && k <= reflect.Float64 || k == reflect.String
}

// pointee returns T for *T, and any other type unchanged.
func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer && t.Name() == "" {
		return t.Elem()
	}
	return t
}
