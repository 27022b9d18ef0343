package room

import (
	"fmt"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
)

// endings describes the abnormal test results that the page reports as mistakes.
var endings = []struct {
	kind            diagnose.Kind
	claim, question string
}{
	{diagnose.Panic, "a panic", "Which of your lines is nearest the top of the stack trace?"},
	{diagnose.Deadlock, "a deadlock", "Which goroutine is waiting for which?"},
	{diagnose.Stalled, "a mutex that stops the virtual clock", "What does the holder of the mutex wait for?"},
	{diagnose.Leak, "a goroutine leak", "What is supposed to stop that goroutine?"},
	{diagnose.Hang, "a hang", "What is the code waiting for, or what should end the loop?"},
	{diagnose.Race, "a data race", "Which other goroutine accesses that memory?"},
}

// mistakes holds every known mistake, keyed by exercise and then by ID.
type mistakes map[string]map[string]mistake

func loadMistakes(exercises []*course.Exercise) (mistakes, error) {
	all := mistakes{}
	for _, e := range exercises {
		known, err := misconception.Load(e)
		if err != nil {
			return nil, fmt.Errorf("room: %w", err)
		}
		all[e.ID] = map[string]mistake{}
		for _, end := range endings {
			all[e.ID][string(end.kind)] = mistake{Claim: end.claim, Question: end.question, id: string(end.kind)}
		}
		for _, b := range known {
			claim := "assuming " + strings.TrimSuffix(b.Text, ".")
			all[e.ID][b.Misconception] = mistake{Claim: claim, Question: b.Question, id: b.Misconception}
		}
	}
	return all, nil
}

// known returns id if it is a known mistake for the exercise, or "".
func (m mistakes) known(exercise, id string) string { return m[exercise][id].id }

func (m mistakes) of(e *course.Exercise, id string) mistake { return m[e.ID][id] }
