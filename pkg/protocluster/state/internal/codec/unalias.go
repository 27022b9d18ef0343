package codec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file finds aliases in a state: pointers, slices and maps that lead to the same memory. JSON doesn't keep that sharing. So that
// an actor behaves the same before and after its state is reloaded, the state in memory gives it up too (rewrite.go). Copying only
// the affected parts is much cheaper than decoding, and keeps the fields tagged `json:"-"`.

// Unalias separates the references of v, a *T, to the same memory: all but one of them get a copy. A pointer into v may then
// lead to a part that v no longer has. It leaves alone a value that cannot be stored, which a journal allows.
func (c *Codec) Unalias(v any) { unalias(v, Borrowed{}, nil) }

func unalias(v any, borrowed Borrowed, mapValues []*any) {
	priorities, err := findAliases(v, mapValues...)
	if err != nil || len(priorities) == 0 {
		return
	}

	root := reflect.ValueOf(v).Elem()
	r := rewriter{priorityToKeep: priorities, rewrittenInPlace: typesBehindUnstoredFields(root.Type()), borrowed: new(borrowed)}
	for _, value := range mapValues {
		r.setInPlace(reflect.ValueOf(value).Elem(), inElement)
	}
	r.setInPlace(root, inRoot)
}

// CheckProtobufFields returns an error if v, a *T, has unknown protobuf fields, which its encoding would lack. If it has looked for
// them, it also knows whether v is free of aliases, which spares the caller the same walk in Unalias.
func (c *Codec) CheckProtobufFields(v any) (aliasFree bool, err error) {
	if !c.hasMessages {
		return false, nil
	}
	priorities, err := findAliases(v)
	if err != nil {
		return false, fmt.Errorf("%s%w", c.name, err)
	}
	return len(priorities) == 0, nil
}

// findAliases returns the result of overlappingSpans for the references of v, a *T, and of the values that mapValues point to.
func findAliases(v any, mapValues ...*any) (priorities map[memorySpan]int, err error) {
	err = withReferences(v, mapValues, func(references []reference) { priorities = overlappingSpans(references) })
	return priorities, err
}

// withReferences calls use with those references, unless the type of v can have none. The slice is valid only during the call.
func withReferences(v any, mapValues []*any, use func([]reference)) error {
	root := reflect.ValueOf(v)
	plan := walkPlanOf(root.Type().Elem())
	if plan.nothingToVisit {
		return nil
	}

	finder := aliasFinders.Get().(*aliasFinder)
	defer finder.release()
	rootReference := reference{spanOf(root), root.UnsafePointer(), rootPriority}
	*finder = aliasFinder{visitor: finder, references: append(finder.references[:0], rootReference)}
	rootIsMessage := plan.unknownFieldsPath != nil
	finder.unpacksAny = rootIsMessage || root.Elem().Kind() == reflect.Interface && holdsMessage(root.Elem())
	if err := finder.walk(root.Elem(), plan, inRoot); err != nil {
		return err
	}
	for _, value := range mapValues {
		if err := finder.walk(reflect.ValueOf(value).Elem(), walkPlanOf(reflect.TypeFor[any]()), inElement); err != nil {
			return err
		}
	}
	use(finder.references)
	return nil
}

// holdsMessage reports whether the interface v holds a protobuf message, or a pointer to one.
func holdsMessage(v reflect.Value) bool { return !v.IsNil() && isMessage(indirect(v.Elem().Type())) }

// aliasFinders holds idle finders for the sake of their buffers.
var aliasFinders = sync.Pool{New: func() any { return new(aliasFinder) }} //nolint:gochecknoglobals // holds no state

// An aliasFinder is a visitor that collects the references of a value, and fails at an unknown protobuf field.
type aliasFinder struct {
	walker

	references []reference
	unpacksAny bool // the value is a message, whose encoding unpacks each Any; that of a Go struct keeps the bytes
}

// release returns f to its pool, where it must not keep a state in memory.
func (f *aliasFinder) release() {
	clear(f.references)
	aliasFinders.Put(f)
}

var errUnknownProtobuf = errors.New(" has a protobuf field that this release doesn't know, and would lose it; " +
	"try again once every member is updated, or copy only the known fields from the request")

func (f *aliasFinder) visit(v reflect.Value, plan *walkPlan, at container) (enter bool, _ error) {
	hasUnknownFields := plan.unknownFieldsPath != nil && deepcopy.Field(v, plan.unknownFieldsPath[0]).Len() > 0
	if hasUnknownFields {
		return false, errUnknownProtobuf
	}
	if plan.isAny && f.unpacksAny && packsUnknown(v.Addr().Interface().(proto.Message)) {
		return false, errUnknownProtobuf
	}
	if ref := referenceOf(v, at); ref.target != nil {
		f.references = append(f.references, ref)
	}
	return true, nil
}

// packsUnknown reports whether the Any m holds a message with unknown fields, at any depth.
func packsUnknown(m proto.Message) bool {
	return protorange.Range(m.ProtoReflect(), func(p protopath.Values) error {
		if p.Index(-1).Step.Kind() == protopath.UnknownAccessStep {
			return errUnknownProtobuf
		}
		return nil
	}) != nil
}

// A memorySpan is the range of addresses that a reference leads to. For a slice, it includes the room that append may use.
type memorySpan struct{ start, end uintptr }

// spanOf returns the zero span unless v is a pointer, slice or map that leads to some memory.
func spanOf(v reflect.Value) memorySpan {
	var size uintptr
	switch v.Kind() {
	case reflect.Pointer:
		size = v.Type().Elem().Size()
	case reflect.Slice:
		size = v.Type().Elem().Size() * uintptr(v.Cap())
	case reflect.Map:
		size = 1 // maps can't overlap in part, so its address is enough
	default:
	}
	if size == 0 || v.IsNil() {
		return memorySpan{}
	}
	return memorySpan{v.Pointer(), v.Pointer() + size}
}

// A reference is a pointer, slice or map. Of those that share memory, the one with the highest priority keeps it. An element outranks
// a field, because other pointers to it, such as those of an index, are meant to lead into the collection.
type reference struct {
	memorySpan

	target   unsafe.Pointer // keeps the span from being freed and reused for another value; nil if the span is zero
	priority int
}

// rootPriority is higher than the priority of any reference inside the value.
const rootPriority = math.MaxInt

func referenceOf(v reflect.Value, at container) reference {
	ref := reference{memorySpan: spanOf(v), priority: 2 * int(at)} // doubled to leave room for the tiebreak below
	if ref.memorySpan != (memorySpan{}) {
		ref.target = v.UnsafePointer()
	}
	if v.Kind() == reflect.Slice {
		ref.priority++ // it outranks a pointer to its only element
	}
	return ref
}

// overlappingSpans returns the spans that overlap another, and for each the priority that a reference needs to keep it. Those that
// can be kept don't overlap each other. It sorts references.
func overlappingSpans(references []reference) (priorities map[memorySpan]int) {
	slices.SortFunc(references, func(a, b reference) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end), cmp.Compare(b.priority, a.priority))
	})

	// Of the references to overlapping memory, the first in that order can keep it.
	var owner reference
	for _, ref := range references {
		if ref.start >= owner.end {
			owner = ref
			continue
		}
		if priorities == nil {
			priorities = map[memorySpan]int{}
		}
		priorities[ref.memorySpan] = rootPriority // no reference is that high; the next line lowers it if the spans are equal
		priorities[owner.memorySpan] = owner.priority
	}
	return priorities
}
