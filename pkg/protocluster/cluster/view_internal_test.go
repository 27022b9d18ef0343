package cluster

import (
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
)

// fieldsOf returns the names of the fields of v, and fails the test if any of them is zero.
func fieldsOf(t *testing.T, v any, except ...string) (names []string) {
	t.Helper()
	for field, value := range reflect.ValueOf(v).Fields() {
		if !slices.Contains(except, field.Name) {
			assert.False(t, value.IsZero(), "%T.%s is lost in a conversion, or missing from this test", v, field.Name)
			names = append(names, field.Name)
		}
	}
	return names
}

// The mirrors of Identity need no test, because the compiler checks their conversions.
func TestRoster_MirrorsPublicTypes(t *testing.T) {
	assert.Equal(t, []Status{Joining, Up, Leaving, Down},
		[]Status{Status(roster.Joining), Status(roster.Up), Status(roster.Leaving), Status(roster.Down)})

	member := Member{ID: "id", Address: "address", Kinds: []string{"kind"}, Status: Leaving, Weight: 2}
	assert.ElementsMatch(t, fieldsOf(t, member), fieldsOf(t, member.internal()))

	want, mirror := View{Epoch: 3, Members: []Member{member}}, roster.View{Epoch: 3, Members: []roster.Member{member.internal()}}
	assert.ElementsMatch(t, fieldsOf(t, want), fieldsOf(t, mirror, "Stamp", "Removed", "Public"))
	assert.Equal(t, &want, exportView(&mirror))
}
