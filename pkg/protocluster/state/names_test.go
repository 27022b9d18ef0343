package state_test

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

type page[T any] struct{ Items []T }

// An application may send, post or hash these types, which releases up to v0.6.0 declare in package state.
func TestDriverTypes_KeepTheirNamesInMessages(t *testing.T) {
	const state = "github.com/protocluster/workshop/pkg/protocluster/state"
	for want, v := range map[string]any{
		"state.Event":                          driver.Event{},
		"map[string][]*state.Message":          map[string][]*driver.Message{},
		"*state.Appointment":                   &driver.Reminder{},
		"state_test.page[" + state + ".Event]": page[driver.Event]{},
	} {
		assert.Equal(t, want, stablejson.TypeString(reflect.TypeOf(v)))
	}
	assert.Equal(t, state+".Event", stablejson.TypePath(reflect.TypeFor[driver.Event]()))
	assert.Equal(t, state+".Appointment", stablejson.TypePath(reflect.TypeFor[driver.Reminder]()))
}
