package detach

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

// A plan says how to copy the values of a type. It is immutable.
type plan struct {
	kept    bool  // an assignment is all that the value needs
	syncMap bool  // the type is sync.Map
	fields  []int // of a struct, those that are not kept
	locks   []int // of a struct; the copy starts unlocked
}

// plans caches a *plan for each reflect.Type. It is global because a plan depends on nothing but its type.
var plans sync.Map //nolint:gochecknoglobals // see above

func planOf(t reflect.Type) *plan {
	p, ok := plans.Load(t)
	if !ok {
		p, _ = plans.LoadOrStore(t, newPlan(t))
	}
	return p.(*plan)
}

func newPlan(t reflect.Type) *plan {
	switch t.Kind() {
	case reflect.Struct:
		return structPlan(t)
	case reflect.Array:
		return &plan{kept: planOf(t.Elem()).kept}
	case reflect.Pointer:
		return &plan{kept: isError(t) || t.Elem().Size() == 0 || IsHandle(t.Elem())}
	case reflect.Interface, reflect.Slice, reflect.Map:
		return &plan{kept: isError(t)}
	default:
		return &plan{kept: true}
	}
}

func structPlan(t reflect.Type) *plan {
	if IsHandle(t) {
		return &plan{kept: true}
	}
	if t == reflect.TypeFor[sync.Map]() {
		return &plan{syncMap: true}
	}

	p := new(plan)
	for f := range t.Fields() {
		switch {
		case isLock(f.Type):
			p.locks = append(p.locks, f.Index[0])
		case f.Tag.Get("remote") != "-" && !planOf(f.Type).kept:
			p.fields = append(p.fields, f.Index[0])
		}
	}
	p.kept = len(p.fields)+len(p.locks) == 0
	return p
}

// isLock reports whether t coordinates goroutines, and holds nothing that a copy needs.
func isLock(t reflect.Type) bool {
	return t.PkgPath() == "sync" && slices.Contains([]string{"Mutex", "RWMutex", "WaitGroup", "Cond", "Pool"}, t.Name())
}

func isError(t reflect.Type) bool { return t.Implements(reflect.TypeFor[error]()) }

// identityPackages are the packages whose structs are immutable, or would not work as copies.
//
//nolint:gochecknoglobals // a table
var identityPackages = []string{
	"context", "reflect", "sync", "sync/atomic", "time", "unique", "weak", "google.golang.org/protobuf/internal/impl",
	"github.com/protocluster/workshop/pkg/protocluster/actor",
}

// IsHandle reports whether t is a struct that stands for something other than its data. An unexported field reveals that if
// it is a channel or function, or is guarded by a lock. A type that can be stored has no such field, unless it is tagged or the type
// has a marshaler.
func IsHandle(t reflect.Type) bool {
	if t.Kind() != reflect.Struct || t == reflect.TypeFor[time.Time]() || t == reflect.TypeFor[sync.Map]() {
		return false
	}
	if slices.Contains(identityPackages, t.PkgPath()) {
		return true
	}
	is := reflect.PointerTo(t).Implements
	if is(reflect.TypeFor[json.Marshaler]()) || is(reflect.TypeFor[encoding.TextMarshaler]()) || is(reflect.TypeFor[proto.Message]()) {
		return false
	}

	var hasLock, hasPrivateData bool
	for f := range t.Fields() {
		inside := f.Type
		if inside.Kind() == reflect.Pointer {
			inside = inside.Elem()
		}
		switch kind := inside.Kind(); {
		case inside.PkgPath() == "sync", inside.PkgPath() == "sync/atomic":
			hasLock = true
		case f.IsExported(), f.Anonymous && kind == reflect.Struct, f.Tag.Get("json") == "-", f.Type.Size() == 0, f.Name == "_":
		case kind == reflect.Chan, kind == reflect.Func, kind == reflect.UnsafePointer:
			return true
		default:
			hasPrivateData = true
		}
	}
	return hasLock && hasPrivateData
}
