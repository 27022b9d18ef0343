package window

import (
	"fmt"
	"hash/maphash"
	"os"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
)

// A model is a world whose histories explore can enumerate.
type model interface {
	fmt.Stringer
	steps() []step
	take(s step)
	check()
	finish()
	fault() string // the first rule that has been broken, if any
}

// explore visits every state that start can reach, and checks that the sender can finish from each. A world can't be
// copied, so it replays the choices that lead to a state.
func explore(t *testing.T, start func() model) {
	t.Helper()
	replay := func(choices []byte) (w model, history []string) {
		w = start()
		for _, choice := range choices {
			s := w.steps()[choice]
			w.take(s)
			history = append(history, s.name)
		}
		return w, history
	}

	seed, seen := maphash.MakeSeed(), make(map[uint64]bool)
	for todo := [][]byte{nil}; len(todo) > 0; todo = todo[1:] {
		w, history := replay(todo[0])
		w.check()
		state := maphash.String(seed, w.String())
		if !seen[state] {
			seen[state] = true
			for choice := range w.steps() {
				todo = append(todo, append(todo[0][:len(history):len(history)], byte(choice)))
			}
			w.finish()
		}
		if w.fault() != "" {
			t.Fatalf("%s, after: %s", w.fault(), strings.Join(history, ", "))
		}
	}
	t.Logf("%d states", len(seen))
}

func TestExplore(t *testing.T) {
	type size struct {
		script          string
		faults, spoiled int
	}
	sizes := []size{{"aa", 1, -1}}
	if soak.Long() {
		sizes = append(sizes, size{"aa", 2, -1}, size{"aba", 1, -1}, size{"aaa", 1, 1})
	}
	if os.Getenv("EXPLORE") == "all" {
		sizes = append(sizes, size{"aa", 3, -1}, size{"aaa", 2, 1}, size{"aba", 2, -1}, size{"aaaa", 1, -1})
	}
	for _, s := range sizes {
		t.Run(fmt.Sprintf("%s with %d faults", s.script, s.faults), func(t *testing.T) {
			explore(t, func() model { return newWorld(s.script, s.faults, s.spoiled) })
		})
	}
}
