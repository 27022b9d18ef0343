package testcmd

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestChapterRun_ChoosesTheFailureToExplain(t *testing.T) {
	c := tooltest.Course(t)
	lookupAndFailover := agenda.Agenda{Name: "short", IDs: []string{"4.4", "4.6"}} // the whole course requires Kinds, but not Members

	type failures map[string]attention
	for _, tt := range []struct {
		name     string
		failures failures
		finished bool
		want     string // "" if the chapter passes
	}{
		{name: "a tie", failures: failures{"lookup": setAside, "failover": setAside}, want: "lookup"},
		{name: "started", failures: failures{"lookup": notStarted, "failover": setAside}, want: "failover"},
		{name: "tested", failures: failures{"lookup": setAside, "failover": testedLast}, want: "failover"},
		{name: "edited", failures: failures{"lookup": testedLast, "failover": editedSinceTest}, want: "failover"},
		{name: "a detour", failures: failures{"members": testedLast, "lookup": notStarted}, want: "members"},
		{name: "an abandoned detour", failures: failures{"members": setAside, "lookup": notStarted}, want: "lookup"},
		{name: "a detour beside required work", failures: failures{"members": testedLast, "lookup": setAside}, want: "lookup"},
		{name: "omitted by an open agenda", failures: failures{"kinds": testedLast}},
		{name: "started after the agenda", failures: failures{"kinds": setAside}, finished: true, want: "kinds"},
		{name: "not started after the agenda", failures: failures{"kinds": notStarted}, finished: true},
		{name: "optional after the agenda", failures: failures{"members": testedLast}, finished: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			at := learner.NewPosition(c, progress.Progress{Agenda: lookupAndFailover}, learner.States{})
			at.Files = learner.Snapshot{}
			run := &chapterRun{at: at, exercises: c.Chapter("4").Exercises, route: at.Planned}
			for _, e := range run.exercises {
				if sign, fails := tt.failures[e.Name()]; fails {
					giveAttention(at, e, sign)
					run.failures = append(run.failures, &report.Verdict{Result: &suite.Result{Exercise: e}})
				}
			}
			require.Len(t, run.failures, len(tt.failures))

			got := ""
			if r := run.toExplain(tt.finished); r != nil {
				got = r.Exercise.Name()
			}
			assert.Equal(t, tt.want, got)
		})
	}
}

func giveAttention(at *learner.Position, e *course.Exercise, sign attention) {
	at.States[e] = learner.Started
	switch sign {
	case notStarted:
		at.States[e] = learner.Untouched
	case testedLast:
		at.LastTested = e
	case editedSinceTest:
		at.Files[e] = "edited"
	case setAside:
	}
}
