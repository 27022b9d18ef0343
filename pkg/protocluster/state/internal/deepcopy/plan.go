package deepcopy

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

// This file works out once for each type what Copy has to do for its values. A handle is a value that stands for something other than
// its data, such as a PID or a connection. It is shared rather than copied.

// A copyPlan says how to copy the values of a type. It is immutable.
type copyPlan struct {
	needsNoCopy  bool  // an assignment is all that the value needs
	isSyncMap    bool  // the type is sync.Map
	fieldsToCopy []int // of a struct, the indexes of those that need a copy
	locksToReset []int // of a struct, the indexes of its locks; the copy starts unlocked
}

// plans caches a *plan for each reflect.Type. It is global because a plan depends on nothing but its type.
var plans sync.Map //nolint:gochecknoglobals // see above

func planOf(t reflect.Type) *copyPlan {
	p, ok := plans.Load(t)
	if !ok {
		p, _ = plans.LoadOrStore(t, newPlan(t))
	}
	return p.(*copyPlan)
}

func newPlan(t reflect.Type) *copyPlan {
	switch t.Kind() {
	case reflect.Struct:
		return structPlan(t)
	case reflect.Array:
		return &copyPlan{needsNoCopy: planOf(t.Elem()).needsNoCopy}
	case reflect.Pointer:
		return &copyPlan{needsNoCopy: isError(t) || t.Elem().Size() == 0 || IsHandle(t.Elem())}
	case reflect.Interface, reflect.Slice, reflect.Map:
		return &copyPlan{needsNoCopy: isError(t)}
	default:
		return &copyPlan{needsNoCopy: true}
	}
}

func structPlan(t reflect.Type) *copyPlan {
	if IsHandle(t) {
		return &copyPlan{needsNoCopy: true}
	}
	if t == reflect.TypeFor[sync.Map]() {
		return &copyPlan{isSyncMap: true}
	}

	p := new(copyPlan)
	for f := range t.Fields() {
		switch {
		case isLock(f.Type):
			p.locksToReset = append(p.locksToReset, f.Index[0])
		case f.Tag.Get("remote") != "-" && !planOf(f.Type).needsNoCopy:
			p.fieldsToCopy = append(p.fieldsToCopy, f.Index[0])
		}
	}
	p.needsNoCopy = len(p.fieldsToCopy)+len(p.locksToReset) == 0
	return p
}

// isLock reports whether t coordinates goroutines, and holds nothing that a copy needs.
func isLock(t reflect.Type) bool {
	return t.PkgPath() == "sync" && slices.Contains([]string{"Mutex", "RWMutex", "WaitGroup", "Cond", "Pool"}, t.Name())
}

func isError(t reflect.Type) bool { return t.Implements(reflect.TypeFor[error]()) }

// handlePackages are the packages whose structs are immutable, or would not work as copies.
//
//nolint:gochecknoglobals // a table
var handlePackages = []string{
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
	if slices.Contains(handlePackages, t.PkgPath()) {
		return true
	}
	implements := reflect.PointerTo(t).Implements
	hasMarshaler := implements(reflect.TypeFor[json.Marshaler]()) || implements(reflect.TypeFor[encoding.TextMarshaler]())
	if hasMarshaler || implements(reflect.TypeFor[proto.Message]()) {
		return false
	}

	var hasLock, hasPrivateData bool
	for f := range t.Fields() {
		fieldType := f.Type
		if fieldType.Kind() == reflect.Pointer {
			fieldType = fieldType.Elem()
		}
		switch kind := fieldType.Kind(); {
		case fieldType.PkgPath() == "sync", fieldType.PkgPath() == "sync/atomic":
			hasLock = true
		case f.IsExported(), f.Anonymous && kind == reflect.Struct, f.Tag.Get("json") == "-",
			f.Type.Size() == 0, f.Name == "_": // no evidence
		case kind == reflect.Chan, kind == reflect.Func, kind == reflect.UnsafePointer:
			return true
		default:
			hasPrivateData = true
		}
	}
	return hasLock && hasPrivateData
}
