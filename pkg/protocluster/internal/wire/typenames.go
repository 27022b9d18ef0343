package wire

import (
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

const (
	maxComposites = 1000 // composite types that peers may cause to be created
	maxTypeName   = 1000 // bytes
)

// typeNames maps the dynamic types of interface values to names that both nodes
// understand. It knows the built-in types, the types registered with WithTypes, and their
// components. All methods except learn are safe for concurrent use.
type typeNames struct {
	known map[string]reflect.Type

	mu         sync.Mutex
	composites map[string]reflect.Type // composite types, such as slices
}

func newTypeNames() *typeNames {
	n := &typeNames{known: map[string]reflect.Type{"any": reflect.TypeFor[any]()}, composites: map[string]reflect.Type{}}
	for _, v := range []any{
		false, "", 0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0),
		float32(0), 0., complex64(0), complex128(0),
	} {
		n.known[reflect.TypeOf(v).Name()] = reflect.TypeOf(v)
	}
	n.register(reflect.TypeFor[time.Duration]())
	n.register(reflect.TypeFor[time.Time]())
	return n
}

// nameOfType returns the wire name of a declared type, or "" for other types.
func nameOfType(t reflect.Type) string {
	if t.Name() == "" || t.PkgPath() == "" {
		return ""
	}
	return goPrefix + stablejson.TypePath(t)
}

// register registers t and the types of its visible components.
func (n *typeNames) register(t reflect.Type) {
	if name := nameOfType(t); name != "" {
		if n.known[name] != nil {
			return
		}
		n.known[name] = t
	}
	if formOf(t) != byReflection {
		return
	}
	switch t.Kind() {
	case reflect.Map:
		n.register(t.Key())
		n.register(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		n.register(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if !isHidden(f) && !isProcessLocal(f.Type, map[reflect.Type]bool{}) {
				n.register(f.Type)
			}
		}
	}
}

// keyFor returns the name of t, or "" if the other node may not know it.
func (n *typeNames) nameOf(t reflect.Type) string {
	if t.PkgPath() != "" || t.Name() != "" {
		name := nameOfType(t)
		if name == "" {
			name = t.Name()
		}
		if n.known[name] == t {
			return name
		}
		return ""
	}
	var prefix string
	switch t.Kind() {
	case reflect.Interface:
		if t == n.known["any"] {
			return "any"
		}
		return ""
	case reflect.Pointer:
		prefix = "*"
	case reflect.Slice:
		prefix = "[]"
	case reflect.Map:
		key := n.nameOf(t.Key())
		if key == "" {
			return ""
		}
		prefix = "map " + key + " "
	default:
		return ""
	}
	elem := n.nameOf(t.Elem())
	if elem == "" {
		return ""
	}
	return prefix + elem
}

// typeOf is the inverse of describe. It returns nil for an unknown name.
func (n *typeNames) typeOf(name string) reflect.Type {
	if t := n.known[name]; t != nil {
		return t
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.composites[name]
	if t == nil && len(n.composites) < maxComposites && len(name) < maxTypeName { // types created by reflect are never freed
		if t = n.compose(name); t != nil {
			n.composites[name] = t
		}
	}
	return t
}

func (n *typeNames) compose(name string) reflect.Type {
	if t := n.known[name]; t != nil {
		return t
	}
	if rest, ok := strings.CutPrefix(name, "*"); ok {
		return wrapIfKnown(n.compose(rest), reflect.PointerTo)
	}
	if rest, ok := strings.CutPrefix(name, "[]"); ok {
		return wrapIfKnown(n.compose(rest), reflect.SliceOf)
	}
	rest, ok := strings.CutPrefix(name, "map ")
	for i := 0; ok && i < len(rest); i++ {
		if key := n.known[rest[:i]]; rest[i] == ' ' && key != nil && key.Comparable() {
			return wrapIfKnown(n.compose(rest[i+1:]), func(elem reflect.Type) reflect.Type { return reflect.MapOf(key, elem) })
		}
	}
	return nil
}

func wrapIfKnown(elem reflect.Type, wrap func(reflect.Type) reflect.Type) reflect.Type {
	if elem == nil {
		return nil
	}
	return wrap(elem)
}
