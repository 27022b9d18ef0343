package state

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Of returns the state of the virtual actor whose handler got ctx, or a context made
// from that. Change it in place; it is as empty as new(T) if nothing is stored, and what
// is made empty again is deleted from the store. It is the handler's alone: do not
// use it in other goroutines, and send copies of what it points to.
//
// Outside of such a handler, and if the kind keeps no T, it is nil, and the log says why.
func Of[T any](ctx context.Context) *T {
	g := of(ctx)
	if g != nil {
		if t, ok := g.value.(*T); ok {
			return t
		}
	}
	logMisuse(ctx, fmt.Sprintf("keeps no %v; give it the option state.Keep(store, state.Type[%[1]v]{})", reflect.TypeFor[T]()))
	return nil
}

// Save saves at once what the handler that got ctx has changed, and waits for that. It
// is what kinds with Type.Manual need, and for others the way to be sure of a change
// before telling somebody else than who asked. After an error the activation is over, and
// who asked is told so whatever the handler replies.
func Save(ctx context.Context) error {
	g := of(ctx)
	if g == nil || g.value == nil {
		return errors.New("state: this actor keeps no state; give its kind the option state.Keep")
	}
	return g.save(ctx)
}

// logMisuse logs what is wrong with the kind of the virtual actor that has ctx.
func logMisuse(ctx context.Context, what string) {
	if c := cluster.FromContext(ctx); c != nil {
		id, _ := cluster.IdentityOf(ctx)
		c.System().Logger().Error(fmt.Sprintf("state: kind %q %s", id.Kind, what))
	}
}

// of is nil where no state is kept.
func of(ctx context.Context) *activation {
	k, _ := ctx.Value(keeperKey{}).(*keeper)
	if k == nil {
		return nil
	}
	id, _ := cluster.IdentityOf(ctx)
	return k.at(place{cluster.FromContext(ctx), id})
}
