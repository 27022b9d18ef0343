package wire

import (
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

const (
	maxMade     = 1000 // composite types that peers may cause to be created
	maxTypeName = 1000 // bytes
)

// typeNames maps the dynamic types of interface values to names that both nodes
// understand. It knows the built-in types, the types registered with WithTypes, and their
// components. All methods except learn are safe for concurrent use.
type typeNames struct {
	types map[string]reflect.Type

	mu   sync.Mutex
	made map[string]reflect.Type // composite types, such as slices
}

func newTypeNames() *typeNames {
	n := &typeNames{types: map[string]reflect.Type{"any": reflect.TypeFor[any]()}, made: map[string]reflect.Type{}}
	for _, v := range []any{
		false, "", 0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
		float32(0), 0., complex64(0), complex128(0),
	} {
		n.types[reflect.TypeOf(v).Name()] = reflect.TypeOf(v)
	}
	n.learn(reflect.TypeFor[time.Duration]())
	n.learn(reflect.TypeFor[time.Time]())
	return n
}

// nameOfType returns the wire name of a declared type, or "" for other types.
func nameOfType(t reflect.Type) string {
	if t.Name() == "" || t.PkgPath() == "" {
		return ""
	}
	return goPrefix + stablejson.TypePath(t)
}

// learn registers t and the types of its visible components.
func (n *typeNames) learn(t reflect.Type) {
	if name := nameOfType(t); name != "" {
		if n.types[name] != nil {
			return
		}
		n.types[name] = t
	}
	if formOf(t) != byReflection {
		return
	}
	switch t.Kind() {
	case reflect.Map:
		n.learn(t.Key())
		n.learn(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		n.learn(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if !isHidden(f) && !isProcessLocal(f.Type, map[reflect.Type]bool{}) {
				n.learn(f.Type)
			}
		}
	}
}

// describe returns the name of t, or "" if the other node may not know it.
func (n *typeNames) describe(t reflect.Type) string {
	if t.PkgPath() != "" || t.Name() != "" {
		name := nameOfType(t)
		if name == "" {
			name = t.Name()
		}
		if n.types[name] == t {
			return name
		}
		return ""
	}
	var prefix string
	switch t.Kind() {
	case reflect.Interface:
		if t == n.types["any"] {
			return "any"
		}
		return ""
	case reflect.Pointer:
		prefix = "*"
	case reflect.Slice:
		prefix = "[]"
	case reflect.Map:
		key := n.describe(t.Key())
		if key == "" {
			return ""
		}
		prefix = "map " + key + " "
	default:
		return ""
	}
	elem := n.describe(t.Elem())
	if elem == "" {
		return ""
	}
	return prefix + elem
}

// find is the inverse of describe. It returns nil for an unknown name.
func (n *typeNames) find(name string) reflect.Type {
	if t := n.types[name]; t != nil {
		return t
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.made[name]
	if t == nil && len(n.made) < maxMade && len(name) < maxTypeName { // types created by reflect are never freed
		if t = n.make(name); t != nil {
			n.made[name] = t
		}
	}
	return t
}

func (n *typeNames) make(name string) reflect.Type {
	if t := n.types[name]; t != nil {
		return t
	}
	if rest, ok := strings.CutPrefix(name, "*"); ok {
		return with(n.make(rest), reflect.PointerTo)
	}
	if rest, ok := strings.CutPrefix(name, "[]"); ok {
		return with(n.make(rest), reflect.SliceOf)
	}
	rest, ok := strings.CutPrefix(name, "map ")
	for i := 0; ok && i < len(rest); i++ {
		if key := n.types[rest[:i]]; rest[i] == ' ' && key != nil && key.Comparable() {
			return with(n.make(rest[i+1:]), func(elem reflect.Type) reflect.Type { return reflect.MapOf(key, elem) })
		}
	}
	return nil
}

func with(t reflect.Type, f func(reflect.Type) reflect.Type) reflect.Type {
	if t == nil {
		return nil
	}
	return f(t)
}
