package stage

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type (
	step    struct{ Seat int }
	unknown struct{ Seat int }
	house   struct {
		Last  any
		Seats map[int]int
	}
	partial struct {
		Seats map[int]struct{ Status, customer string }
	}
)

// shows returns a kind whose Book posts message to the kind to, and that handles a step with handle.
func shows(to string, message any, handle func(actor.Context), opts ...cluster.KindOption) cluster.Kind {
	return cluster.NewKind(theater.ShowGrainKind, actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *theater.Order:
			state.Post(ctx, cluster.Identity{Kind: to, Identity: "hamlet"}, message)
			ctx.Respond(new(theater.Seat))
		case *step:
			handle(ctx)
		}
	}), opts...)
}

func TestExplain_NamesTheCause(t *testing.T) {
	const self = theater.ShowGrainKind
	respond := func(reply any) func(actor.Context) { return func(ctx actor.Context) { ctx.Respond(reply) } }
	one := func(to string, message any, handle func(actor.Context)) func(state.Store) []cluster.Kind {
		return func(s state.Store) []cluster.Kind {
			return []cluster.Kind{shows(to, message, handle, state.Durable(s, state.Type[house]{}))}
		}
	}
	working := one(self, &step{}, respond(true))
	for want, kinds := range map[string]func(state.Store) []cluster.Kind{
		"The symptom.": working,
		"*stage.unknown, but that message type is not registered": one(self, &unknown{}, nil),
		"assignment to entry in nil map":                          one(self, &step{}, func(ctx actor.Context) { state.Of[house](ctx).Seats[7]++ }),
		"fails: no such seat":                                     one(self, &step{}, respond(errors.New("no such seat"))),
		`the kind "wallet", which Kinds doesn't return`:           one("wallet", &step{}, nil),
		"has no state of type stage.step":                         one(self, &step{}, func(ctx actor.Context) { state.Of[step](ctx).Seat++ }),
		"house.Last would load as a different value": one(self, &step{}, func(ctx actor.Context) {
			state.Of[house](ctx).Last = int64(7)
		}),
		"is registered twice":      func(s state.Store) []cluster.Kind { return append(working(s), working(s)...) },
		"panicked with: no kinds":  func(state.Store) []cluster.Kind { panic("no kinds") },
		`no kind named "boxoffice`: func(state.Store) []cluster.Kind { return []cluster.Kind{{Name: "show"}} },
		"cannot use state.BatchCommits": func(state.Store) []cluster.Kind {
			return []cluster.Kind{shows(self, nil, nil, state.BatchCommits())}
		},
		"the field customer of your state is not stored": func(s state.Store) []cluster.Kind {
			return []cluster.Kind{shows(self, &step{}, respond(true), state.Durable(s, state.Type[partial]{}))}
		},
	} {
		story.Bubble(t, want, func(t *testing.T, s *story.Story) {
			c := code{func(env theater.Env) []cluster.Kind { return kinds(env.Store) }, func() []any { return []any{&step{}} }}
			got := explained(t.Context(), newOffice(t, s, c, time.Minute))
			if !strings.Contains(got.Happened, want) || (got.Misconception != "") != (want == "The symptom.") {
				t.Errorf("the report is %+v, want one about %q", got, want)
			}
		})
	}
}

// explained books a seat, and returns the report for a failure that follows.
func explained(ctx context.Context, o *Office) story.Failure {
	o.ctx = ctx
	defer o.close()
	if f := o.tryStart(); f != nil {
		return *f
	}
	o.Book("ann", 7)
	o.Wait(5 * time.Second)
	f, _ := o.evidence().explain(ctx, story.Failure{Misconception: "a-guess", Happened: "The symptom."})
	return f
}
