package wire

import (
	"cmp"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// typeNames gives names to the types that an interface within a message may hold. If a field of type any holds a []Item, the sender
// writes the name "[]go:example.com/shop.Item" before the value, and the receiver turns that name back into a type.
//
// Go can't look up a type by its name, so both nodes must know it beforehand. They know the basic types, the types registered with
// remote.WithTypes, and the types within those. Pointers, slices and maps of known types are composed on demand, from names of the
// forms "*T", "[]T" and "map K V".
//
// All methods except register are safe for concurrent use.
type typeNames struct {
	known map[string]reflect.Type // by name; only register changes it

	mu         sync.Mutex
	composites map[string]reflect.Type // the types that compose has created, by name
}

// goPrefix begins the name of a declared Go type, to set it apart from that of a protobuf message.
const goPrefix = "go:"

// The types that package reflect creates are never freed, so these limit the memory that other nodes can make this one use.
const (
	maxComposites = 1000 // number of types
	maxTypeName   = 1000 // bytes
)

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

// nameOfType returns the name under which a type that a package declares is sent. It returns "" for a basic or unnamed type.
func nameOfType(t reflect.Type) string {
	if t.Name() == "" || t.PkgPath() == "" {
		return ""
	}
	return goPrefix + stablejson.TypePath(t)
}

// register makes t known, and also the types of its elements and of the fields that JSON sends.
func (n *typeNames) register(t reflect.Type) {
	if name := nameOfType(t); name != "" {
		if n.known[name] != nil {
			return
		}
		n.known[name] = t
	}

	if formOf(t) != byReflection {
		return // it has its own marshaling methods, so this package never looks inside it
	}
	switch t.Kind() {
	case reflect.Map:
		n.register(t.Key())
		n.register(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		n.register(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if !isHidden(f) && !isProcessLocal(f.Type) { // skip what JSON omits, and channels, functions and locks
				n.register(f.Type)
			}
		}
	}
}

// nameOf returns the name of t, or "" if the other node may not know it.
func (n *typeNames) nameOf(t reflect.Type) string {
	if t.Name() != "" {
		name := cmp.Or(nameOfType(t), t.Name())
		if n.known[name] != t {
			return ""
		}
		return name
	}
	if t == reflect.TypeFor[any]() {
		return "any"
	}

	var prefix string
	switch t.Kind() {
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

// typeOf is the inverse of nameOf. It returns nil if the name is unknown, or if composing its type would exceed a limit.
func (n *typeNames) typeOf(name string) reflect.Type {
	if t := n.known[name]; t != nil {
		return t
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	t := n.composites[name]
	if t == nil && len(n.composites) < maxComposites && len(name) < maxTypeName {
		t = n.compose(name)
		if t != nil {
			n.composites[name] = t
		}
	}
	return t
}

// compose parses name, and returns its type. It returns nil if a part of it is unknown.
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

	// The name of a generic type may contain spaces, so try each space as the end of the key.
	rest, isMap := strings.CutPrefix(name, "map ")
	for i := 0; isMap && i < len(rest); i++ {
		if key := n.known[rest[:i]]; rest[i] == ' ' && key != nil && key.Comparable() {
			return wrapIfKnown(n.compose(rest[i+1:]), func(elem reflect.Type) reflect.Type { return reflect.MapOf(key, elem) })
		}
	}
	return nil
}

// wrapIfKnown returns wrap(elem), or nil if elem is nil.
func wrapIfKnown(elem reflect.Type, wrap func(reflect.Type) reflect.Type) reflect.Type {
	if elem == nil {
		return nil
	}
	return wrap(elem)
}
