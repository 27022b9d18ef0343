package testkit

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestScenario_PassesOnEveryField(t *testing.T) {
	for field := range reflect.TypeFor[Scenario]().Fields() {
		if field.Name == "Options" { // becomes Start
			continue
		}
		var s Scenario
		switch v := reflect.ValueOf(&s).Elem().FieldByIndex(field.Index); v.Kind() {
		case reflect.Func:
			v.Set(reflect.MakeFunc(v.Type(), nil))
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		case reflect.Bool:
			v.SetBool(true)
		default:
			v.Set(reflect.ValueOf(1).Convert(v.Type()))
		}
		got := reflect.ValueOf(s.plan()).FieldByName(field.Name)
		assert.True(t, got.IsValid() && !got.IsZero(), field.Name)
	}
}
