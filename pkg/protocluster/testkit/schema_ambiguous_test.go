package testkit_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// stateless returns r without the state of its kind.
func stateless(r release) release {
	return func(s state.Store) []cluster.Kind {
		k := r(s)[0]
		k.Props = actor.PropsFromFunc(func(actor.Context) {}).With(actor.WithValue(grains.Methods{}, k.Props.Value(grains.Methods{})))
		return []cluster.Kind{k}
	}
}

func TestCheckSchema_RejectsASecondMethodWithTheSameRequest(t *testing.T) {
	same := func(r release) release { return r }
	for name, row := range map[string]struct{ before, after func(release) release }{
		"with state":    {same, same},
		"without state": {stateless, stateless},
		"gaining state": {stateless, same},
	} {
		t.Run(name, func(t *testing.T) {
			first, second := row.before(typed(t)), row.after(typed(t, "rpc Watch", "rpc Remove(Line) returns (Reply); rpc Watch"))
			wantBreaking(t, `add "Remove": "shop.Line" to "methods"`, first, second)

			file := recordAll(t, first)
			data, err := os.ReadFile(file)
			require.NoError(t, err)
			accepted := strings.Replace(string(data), `"Add": "shop.Line"`, `"Add": "shop.Line", "Remove": "shop.Line"`, 1)
			require.NoError(t, os.WriteFile(file, []byte(accepted), 0o600))
			assert.Empty(t, checkSchema(t, second, file, "1"))

			third := row.after(typed(t, "rpc Watch", "rpc Remove(Line) returns (Reply); rpc Set(Line) returns (Reply); rpc Watch"))
			assert.Empty(t, checkSchema(t, third, file, "1"), "the request selected no method before")
		})
	}
}

func TestCheckSchema_LetsAGrainWithoutStateChange(t *testing.T) {
	none := func(state.Store) []cluster.Kind { return nil }
	recordAll(t, stateless(typed(t)), stateless(typed(t, "rpc Add", "rpc Put", "string item", "int64 item")), none)
	recordAll(t, stateless(typed(t)), typed(t))
	wantBreaking(t, "has lost its state", typed(t), stateless(typed(t)))
}
