package codec

import (
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file is the second half of Unalias (unalias.go). Given the memory to which several references lead, it lets one reference keep
// that memory, and gives each of the others a copy. A reference is a pointer, a slice or a map.

// A rewriter makes the changes of Unalias to a value that has no cycle.
//
// What a reference leads to may belong to a sender's message or to a table that other goroutines read. So the rewriter
// doesn't write through a reference, but replaces it with one to a changed copy, and so on up to the root or to borrowed memory.
type rewriter struct {
	priorityToKeep    map[memorySpan]int    // the result of overlappingSpans; raised to rootPriority once a reference has kept the span
	rewrittenInPlace  map[reflect.Type]bool // see typesBehindUnstoredFields
	borrowed          *Borrowed             // the memory that is changed in place
	mustCopy          bool                  // it is inside a reference that has got a copy, so it copies all that is not borrowed
	keepsOnlyBorrowed bool                  // each reference keeps its memory if that is borrowed, and otherwise gets a copy
}

// setInPlace rewrites v, which is the state's own memory.
func (r rewriter) setInPlace(v reflect.Value, at container) {
	plan := walkPlanOf(v.Type())
	if v.Kind() != reflect.Struct || plan.hasOwnMarshaler {
		if replacement, ok := r.rewritten(v, at); ok {
			v.Set(replacement)
		}
		return
	}

	for _, i := range plan.fieldsToVisit {
		r.setInPlace(deepcopy.Field(v, i), at.ofFields())
	}
}

// rewritten returns the replacement for v, which must be addressable. It reports false if v needs none.
func (r rewriter) rewritten(v reflect.Value, at container) (reflect.Value, bool) {
	plan := walkPlanOf(v.Type())
	if plan.nothingToVisit || plan.isTime {
		return v, false
	}

	// Decide whether v gets a copy of the memory that it leads to.
	ref := referenceOf(v, at)
	_, isShared := r.priorityToKeep[ref.memorySpan]
	switch {
	case r.keepsOnlyBorrowed && walkPlanOf(indirect(v.Type())).hasOwnMarshaler: // it may hide borrowed memory
		return v, false
	case ref.target == nil: // v is no reference
	case !r.borrowed.overlaps(ref.memorySpan):
		r.mustCopy = r.mustCopy || r.keepsOnlyBorrowed || !r.tryKeepMemory(ref)
	case isShared, !r.borrowed.contains(ref.memorySpan): // a change in place would also reach another reference, or the program
		return v, false
	default: // borrowed memory stays, even inside a copy
		r.mustCopy = false
	}

	switch kind := v.Kind(); {
	case plan.hasOwnMarshaler && r.mustCopy:
		return reflect.ValueOf(deepcopy.Copy(v.Interface())), true
	case plan.hasOwnMarshaler:
		return v, false
	case kind == reflect.Struct:
		return r.rewriteFields(v, plan, at)
	case kind == reflect.Array:
		return r.rewriteElements(v)
	case v.IsNil():
		return v, false
	case kind == reflect.Slice:
		return r.rewriteElements(v)
	case kind == reflect.Map:
		return r.rewriteEntries(v)
	case kind == reflect.Pointer:
		return r.rewriteTarget(v)
	default: // an interface
		return r.rewritten(addressable(v.Elem()), at)
	}
}

// tryKeepMemory reports whether a reference may keep the memory that it leads to. If it may, no later reference can.
func (r rewriter) tryKeepMemory(ref reference) bool {
	needed, isShared := r.priorityToKeep[ref.memorySpan]
	if !isShared {
		return true
	}

	mayKeep := ref.priority >= needed
	if mayKeep {
		r.priorityToKeep[ref.memorySpan] = rootPriority
	}
	return mayKeep
}

// The next four methods implement rewritten for a pointer, a struct, a slice or array, and a map.

func (r rewriter) rewriteTarget(p reflect.Value) (reflect.Value, bool) {
	if r.rewrittenInPlace[p.Type().Elem()] && !r.mustCopy {
		r.setInPlace(p.Elem(), inField)
		return p, false
	}
	target, changed := r.rewritten(p.Elem(), inField)
	if !changed && !r.mustCopy {
		return p, false
	}
	if !r.mustCopy && r.borrowed.contains(spanOf(p)) {
		p.Elem().Set(target)
		return p, false
	}
	copied := reflect.New(p.Type().Elem())
	copied.Elem().Set(target)
	return copied.Convert(p.Type()), true
}

func (r rewriter) rewriteFields(v reflect.Value, plan *walkPlan, at container) (result reflect.Value, changed bool) {
	result, changed = v, r.mustCopy
	if changed {
		result = copyOfStruct(v, plan)
	}
	for _, i := range plan.fieldsToVisit {
		if f, ok := r.rewritten(deepcopy.Field(v, i), at.ofFields()); ok {
			if !changed {
				result, changed = copyOfStruct(v, plan), true
			}
			deepcopy.Field(result, i).Set(f)
		}
	}
	return result, changed
}

func copyOfStruct(v reflect.Value, plan *walkPlan) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	for _, i := range plan.fieldsToCopy {
		deepcopy.Field(copied, i).Set(deepcopy.Field(v, i))
	}
	return copied
}

func (r rewriter) rewriteElements(v reflect.Value) (result reflect.Value, changed bool) {
	result, changed = v, r.mustCopy
	if changed {
		result = copyOfList(v)
	}
	elem := v.Type().Elem()
	nothingToVisit := walkPlanOf(elem).nothingToVisit
	inPlace := r.rewrittenInPlace[elem] && !r.mustCopy && v.Kind() == reflect.Slice
	for i := 0; !nothingToVisit && i < v.Len(); i++ {
		if inPlace {
			r.setInPlace(v.Index(i), inElement)
		} else if e, ok := r.rewritten(v.Index(i), inElement); ok {
			if !changed && !r.borrowed.contains(spanOf(v)) {
				result, changed = copyOfList(v), true
			}
			result.Index(i).Set(e)
		}
	}
	return result, changed
}

func copyOfList(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Array {
		return addressable(v)
	}
	return reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v)
}

func (r rewriter) rewriteEntries(m reflect.Value) (result reflect.Value, changed bool) {
	result, changed = m, r.mustCopy
	if changed {
		result = copyOfMap(m)
	}
	if walkPlanOf(m.Type().Elem()).nothingToVisit {
		return result, changed
	}

	value := reflect.New(m.Type().Elem()).Elem()
	for each := m.MapRange(); each.Next(); {
		value.SetIterValue(each)
		if e, ok := r.rewritten(value, inElement); ok {
			if !changed && !r.borrowed.contains(spanOf(m)) {
				result, changed = copyOfMap(m), true
			}
			result.SetMapIndex(each.Key(), e)
		}
	}
	return result, changed
}

func copyOfMap(m reflect.Value) reflect.Value {
	copied := reflect.MakeMapWithSize(m.Type(), m.Len())
	for key, value := range m.Seq2() {
		copied.SetMapIndex(key, value)
	}
	return copied
}

// typesBehindUnstoredFields returns the struct types that the fields of t tagged `json:"-"` point to, directly or from a collection. Such
// a field is an index into the state, which a copy would leave behind, so these structs count as the state's own memory.
//
//nolint:gochecknoglobals // a cache
var typesBehindUnstoredFields = stablejson.PerType(func(t reflect.Type) map[reflect.Type]bool {
	type step struct {
		reflect.Type

		inIndex bool // a field on the way to it is tagged `json:"-"`
	}
	indexed, seen := map[reflect.Type]bool{}, map[step]bool{}
	var search func(step)
	search = func(s step) {
		if seen[s] {
			return
		}
		seen[s] = true
		switch kind := s.Kind(); {
		case kind == reflect.Pointer && s.inIndex && s.Elem().Kind() == reflect.Struct:
			indexed[s.Elem()] = true
		case kind == reflect.Pointer, kind == reflect.Slice, kind == reflect.Array, kind == reflect.Map:
			search(step{s.Elem(), s.inIndex})
		case kind == reflect.Struct && !isMessage(s.Type):
			for f := range s.Fields() {
				search(step{f.Type, s.inIndex || isTaggedHidden(f)})
			}
		}
	}
	search(step{Type: t})
	return indexed
})
