package guide

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// upToEviction returns a walker that has passed the exercises of cluster-day before the Docker lab.
func upToEviction(t *testing.T, ranPartsLab bool) *walker {
	t.Helper()
	w := newWalker(t)
	var err error
	w.progress.Agenda, err = agenda.Load(w.course, "cluster-day")
	require.NoError(t, err)
	for id := range strings.FieldsSeq("4.0 4.1 4.3 4.4 4.14 4.15 4.6 4.7") {
		w.pass(id, ranPartsLab)
	}
	return w
}

func TestNext_CountsTheDockerLabOnceItHasRun(t *testing.T) {
	w := upToEviction(t, true)
	w.pass("4.11", false)
	_, printed := w.next()
	printed.Has("8 of 9 required steps done", "lab up -code mine")

	w.progress.Tested = "4.16"
	_, printed = w.next()
	printed.Has("8 of 8 required steps done", "without")

	w.pass("4.11", true)
	_, printed = w.next()
	printed.Has("9 of 9 required steps done", "You've finished the agenda cluster-day!").Excludes("without the Docker lab")
}

func TestNext_ClusterDayEndsWithoutDocker(t *testing.T) {
	const finished = "Apart from the Docker lab, you've finished the agenda cluster-day!"
	_, printed := upToEviction(t, false).next()
	printed.Has("Next, run the parts lab.", "run    go tool workshop lab parts\n").Excludes("finished")

	w := upToEviction(t, true)
	_, printed = w.next()
	printed.Has(finished, "You built", "watch whole-cluster", "You are on Docker lab.")

	w.pass("4.11", false)
	_, printed = w.next()
	printed.Has(finished, "You built", "watch whole-cluster")
}

func TestNext_ThePartsLabDoesNotReopenAnAgenda(t *testing.T) {
	w := upToEviction(t, false)
	w.pass("4.11", true)
	for _, id := range w.progress.Agenda.IDs {
		w.progress.Tested = id
		_, printed := w.next()
		printed.Has("9 of 9 required steps done", "You've finished the agenda cluster-day!", "go tool workshop lab parts\n")
	}
}

func TestPass_OffersTheSceneOfEachPart(t *testing.T) {
	var offered []string
	for _, e := range tooltest.Course(t).Exercises() {
		var out strings.Builder
		PrintAfterword(&terminal.Terminal{Out: &out}, e)
		if strings.Contains(out.String(), "lab parts") {
			assert.Contains(t, out.String(), "go tool workshop lab parts "+e.Name()+"\n")
			offered = append(offered, e.Name())
		}
	}
	assert.Equal(t, "kinds placement lookup lease failover eviction", strings.Join(offered, " "))
}

func TestStart_PreparesTheWalletLabOnlyOnTheWayToIt(t *testing.T) {
	at, _ := upToEviction(t, false).next()
	assert.False(t, at.ReachesLab("wallet"))

	at, _ = newWalker(t).next()
	assert.True(t, at.ReachesLab("wallet"))
}
