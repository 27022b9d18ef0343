package stage

import (
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A witness watches the kinds whose state has an unexported field, to tell whether the field can have
// lost a value. The zero value is ready to use.
type witness struct {
	mu      sync.Mutex
	states  map[string][]any // by kind; those of ended activations still have their last values
	started map[cluster.Identity]int
}

// watch returns kinds that report to w. Those without an unexported field are unchanged.
func (w *witness) watch(kinds []cluster.Kind) []cluster.Kind {
	kinds = slices.Clone(kinds)
	for i, k := range kinds {
		if unstoredField(k) == "" {
			continue
		}
		for _, variable := range constructors(reflect.ValueOf(k.Props), 12) {
			create := *variable
			*variable = func() any {
				s := create()
				w.update(func() { w.states[k.Name] = append(w.states[k.Name], s) })
				return s
			}
		}
		kinds[i].Props = k.Props.With(actor.WithReceiverMiddleware(w.countStarts))
	}
	return kinds
}

func (w *witness) countStarts(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			id, _ := cluster.IdentityOf(ctx)
			w.update(func() { w.started[id]++ })
		}
		next(ctx)
	}
}

func (w *witness) update(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.states == nil {
		w.states, w.started = map[string][]any{}, map[cluster.Identity]int{}
	}
	f()
}

// filled returns an unexported field of a kind's state that has had a value, or "".
func (w *witness) filled(kind string) string {
	testkit.Advance(0) // so that no handler is changing a state
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.states[kind] {
		if field := unexportedValue(reflect.ValueOf(s), 12); field != "" {
			return field
		}
	}
	return ""
}

// reloaded reports whether one of a kind's grains has started more than once.
func (w *witness) reloaded(kind string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, n := range w.started {
		if id.Kind == kind && n > 1 {
			return true
		}
	}
	return false
}

// suspect returns an unexported field that may have lost a value, or "". It has certainly lost one if lost is true.
// A reload alone is suspicious, because the values in a journal's events can't be seen, and so is a value alone,
// because undoing a failed method drops it too.
func (w *witness) suspect(kinds []cluster.Kind) (field string, lost bool) {
	for _, k := range kinds {
		declared := unstoredField(k)
		if declared == "" {
			continue
		}
		switch filled, reloaded := w.filled(k.Name), w.reloaded(k.Name); {
		case filled != "" && reloaded:
			return filled, true
		case filled != "":
			field = filled
		case reloaded && field == "":
			field = declared
		}
	}
	return field, false
}

// amend adds what w has seen to f. It replaces the lesson only if a value was lost.
func (w *witness) amend(f story.Failure, kinds []cluster.Kind) story.Failure {
	if field, lost := w.suspect(kinds); field != "" && !strings.Contains(f.Happened, field) {
		f.Happened += " Note that the field " + field + " of your state is not stored."
		if lost {
			f.Misconception, f.Lesson = "", "State is stored as JSON, which omits unexported fields. They are lost with the activation."
		}
	}
	return f
}

// UnstoredField returns an unexported field of the shows' state that has had a value, or "" if there is none.
func (o *Office) UnstoredField() string { return o.witness.filled(theater.ShowGrainKind) }
