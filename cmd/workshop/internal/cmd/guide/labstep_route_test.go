package guide

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// upToDockerLab returns a walker that has passed the exercises of cluster-day, to which an instructor has added the Docker lab.
func upToDockerLab(t *testing.T, ranPartsLab bool) *walker {
	t.Helper()
	w := newWalker(t)
	var err error
	w.progress.Agenda, err = agenda.Load(w.course, "cluster-day")
	require.NoError(t, err)
	for _, id := range w.progress.Agenda.IDs {
		w.pass(id, ranPartsLab)
	}
	w.progress.Agenda.IDs = append(w.progress.Agenda.IDs, "4.11")
	return w
}

func TestNext_ClusterDayEndsWithThePartsLab(t *testing.T) {
	for ranLab, want := range map[bool][]string{
		false: {"Next, run the parts lab."},
		true:  {"12 of 12 required steps done", "You've finished the agenda cluster-day!", "watch docker-lab"},
	} {
		w := upToDockerLab(t, ranLab)
		w.progress.Agenda.IDs = slices.DeleteFunc(w.progress.Agenda.IDs, func(id string) bool { return id == "4.11" })
		_, printed := w.next()
		printed.Has(want...).Excludes("Apart from", "After the lab")
	}
}

func TestNext_CountsTheDockerLabOnceItHasRun(t *testing.T) {
	w := upToDockerLab(t, true)
	w.pass("4.11", false)
	_, printed := w.next()
	printed.Has("12 of 13 required steps done", "lab up -code mine")

	w.progress.Tested = "4.16"
	_, printed = w.next()
	printed.Has("12 of 12 required steps done", "without")

	w.pass("4.11", true)
	_, printed = w.next()
	printed.Has("13 of 13 required steps done", "You've finished the agenda cluster-day!").Excludes("without the Docker lab")
}

func TestNext_ClusterDayEndsWithoutDocker(t *testing.T) {
	const finished = "Apart from the Docker lab, you've finished the agenda cluster-day!"
	_, printed := upToDockerLab(t, false).next()
	printed.Has("Next, run the parts lab.", "run    go tool workshop lab parts\n").Excludes("finished")

	w := upToDockerLab(t, true)
	_, printed = w.next()
	printed.Has(finished, "You built", "watch whole-cluster", "You are on Docker lab.")

	w.pass("4.11", false)
	_, printed = w.next()
	printed.Has(finished, "You built", "watch whole-cluster")
}

func TestNext_ThePartsLabDoesNotReopenAnAgenda(t *testing.T) {
	w := upToDockerLab(t, false)
	w.pass("4.11", true)
	for _, id := range w.progress.Agenda.IDs {
		w.progress.Tested = id
		_, printed := w.next()
		printed.Has("11 of 11 required steps done", "You've finished the agenda cluster-day!", "go tool workshop lab parts\n")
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
	assert.Equal(t, "kinds placement lookup lease failover eviction wiring wallet", strings.Join(offered, " "))
}

func TestStart_PreparesTheWalletLabOnlyOnTheWayToIt(t *testing.T) {
	at, _ := upToDockerLab(t, false).next()
	assert.False(t, at.ReachesLab("wallet"))

	at, _ = newWalker(t).next()
	assert.True(t, at.ReachesLab("wallet"))
}
