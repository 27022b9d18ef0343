package codec

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file traverses a value by reflection, to find its times (times.go) and its pointers, slices and maps (unalias.go). It covers
// only what is stored, and uses each type's walkPlan to skip the parts that can't contain such values.

// A visitor is called by walk for each stored part of a value that may hold a time or a reference, before the parts that it contains.
type visitor interface {
	// visit must not set v. It reports whether walk should continue with the contents of v.
	visit(v reflect.Value, plan *walkPlan, at container) (enter bool, err error)
}

// A container says what holds a part of a value. The order matters: see reference.
type container int

const (
	inRoot    container = iota // the value itself, or a field that no reference leads to
	inField                    // any other field, or the target of a pointer
	inElement                  // a slice, an array or a map
	inKey                      // a key of a map, or a field of one
)

// ofFields returns the container of the fields of a struct that is in p.
func (p container) ofFields() container {
	if p == inElement {
		return inField
	}
	return p
}

// A walker reads the stored parts of a value.
type walker struct {
	visitor

	depth int
}

var errCycle = errors.New(" contains a cycle")

// walk visits v, which must be addressable, and its contents. The text of an error begins with the path from v.
func (w *walker) walk(v reflect.Value, plan *walkPlan, at container) error {
	if plan.nothingToVisit {
		return nil
	}
	if w.depth > maxDepth {
		return errCycle
	}
	enter, err := w.visit(v, plan, at)
	if err != nil || !enter || plan.hasOwnMarshaler {
		return err
	}

	w.depth++
	err = w.walkContents(v, plan, at)
	w.depth--
	return err
}

func (w *walker) walkContents(v reflect.Value, plan *walkPlan, at container) error {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for _, i := range plan.fieldsToVisit {
			f := deepcopy.Field(v, i)
			if err := w.walk(f, walkPlanOf(f.Type()), at.ofFields()); err != nil {
				return fmt.Errorf(".%s%.300w", v.Type().Field(i).Name, err)
			}
		}
	case kind == reflect.Array, kind == reflect.Slice:
		return w.walkElements(v)
	case v.IsNil(): // it has no contents
	case kind == reflect.Pointer:
		return w.walk(v.Elem(), walkPlanOf(v.Type().Elem()), inField)
	case kind == reflect.Map:
		return w.walkEntries(v)
	default: // an interface
		return w.walk(addressable(v.Elem()), walkPlanOf(v.Elem().Type()), at)
	}
	return nil
}

func (w *walker) walkElements(v reflect.Value) error {
	plan := walkPlanOf(v.Type().Elem())
	for i := 0; !plan.nothingToVisit && i < v.Len(); i++ {
		if err := w.walk(v.Index(i), plan, inElement); err != nil {
			return fmt.Errorf("[%d]%.300w", i, err)
		}
	}
	return nil
}

func (w *walker) walkEntries(m reflect.Value) error {
	keyPlan, valuePlan := walkPlanOf(m.Type().Key()), walkPlanOf(m.Type().Elem())
	if valuePlan.nothingToVisit && !keyPlan.hasTimes {
		return nil
	}

	key, value := reflect.New(m.Type().Key()).Elem(), reflect.New(m.Type().Elem()).Elem()
	for each := m.MapRange(); each.Next(); {
		key.SetIterKey(each)
		value.SetIterValue(each)
		err := w.walk(value, valuePlan, inElement)
		if err == nil && keyPlan.hasTimes {
			err = w.walk(key, keyPlan, inKey)
		}
		if err != nil {
			return fmt.Errorf("[%v]%.300w", key, err)
		}
	}
	return nil
}

// addressable returns a shallow copy of v that can be set.
func addressable(v reflect.Value) reflect.Value { return pointerToCopy(v).Elem() }

// pointerToCopy returns a pointer to a shallow copy of v.
func pointerToCopy(v reflect.Value) reflect.Value {
	p := reflect.New(v.Type())
	p.Elem().Set(v)
	return p
}
