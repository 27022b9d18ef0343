package codec

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// A visitor is called by walk for each stored part of a value that is not flat, before the parts that it contains.
type visitor interface {
	// visit may set v. It reports whether walk should continue with the contents of v.
	visit(v reflect.Value, plan *walkPlan) (enter bool, err error)
}

// A walker walks through the stored parts of a value.
type walker struct {
	visitor

	depth int
	// changes counts the values that the visitor has set. What a map or an interface holds is visited as a copy, which is
	// written back only if it has changed, because other goroutines may be reading memory that the value shares with a message.
	changes int
}

var errCycle = errors.New(" contains a cycle")

// walk visits v, which must be addressable, and its contents. The text of an error begins with the path from v.
func (w *walker) walk(v reflect.Value, plan *walkPlan) error {
	if plan.flat {
		return nil
	}
	if w.depth > maxDepth {
		return errCycle
	}
	enter, err := w.visit(v, plan)
	if err != nil || !enter || plan.custom {
		return err
	}

	w.depth++
	err = w.contents(v, plan)
	w.depth--
	return err
}

func (w *walker) contents(v reflect.Value, plan *walkPlan) error {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for _, i := range plan.fields {
			f := detach.Field(v, i)
			if err := w.walk(f, walkPlanOf(f.Type())); err != nil {
				return fmt.Errorf(".%s%.300w", v.Type().Field(i).Name, err)
			}
		}
	case kind == reflect.Array, kind == reflect.Slice:
		return w.elements(v)
	case v.IsNil():
	case kind == reflect.Pointer:
		return w.walk(v.Elem(), walkPlanOf(v.Type().Elem()))
	case kind == reflect.Map:
		return w.entries(v)
	default:
		held, before := reflect.New(v.Elem().Type()).Elem(), w.changes
		held.Set(v.Elem())
		err := w.walk(held, walkPlanOf(held.Type()))
		if w.changes > before {
			v.Set(held)
		}
		return err
	}
	return nil
}

func (w *walker) elements(v reflect.Value) error {
	plan := walkPlanOf(v.Type().Elem())
	for i := 0; !plan.flat && i < v.Len(); i++ {
		if err := w.walk(v.Index(i), plan); err != nil {
			return fmt.Errorf("[%d]%.300w", i, err)
		}
	}
	return nil
}

func (w *walker) entries(m reflect.Value) error {
	keys, values := walkPlanOf(m.Type().Key()), walkPlanOf(m.Type().Elem())
	if values.flat && !keys.hasTimes {
		return nil
	}

	type entry struct{ was, key, value reflect.Value }
	var changed []entry
	key, value := reflect.New(m.Type().Key()).Elem(), reflect.New(m.Type().Elem()).Elem()
	for each := m.MapRange(); each.Next(); {
		key.SetIterKey(each)
		value.SetIterValue(each)
		before := w.changes
		err := w.walk(value, values)
		if err == nil && keys.hasTimes {
			err = w.walk(key, keys)
		}
		if err != nil {
			return fmt.Errorf("[%v]%.300w", key, err)
		}
		if w.changes > before {
			changed = append(changed, entry{each.Key(), key, value})
			key, value = reflect.New(key.Type()).Elem(), reflect.New(value.Type()).Elem()
		}
	}

	for _, e := range changed {
		m.SetMapIndex(e.was, reflect.Value{})
		m.SetMapIndex(e.key, e.value)
	}
	return nil
}
