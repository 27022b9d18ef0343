package guide

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// Lessons and verdicts can offer a detour anywhere, so this test takes each one before every required exercise of its chapter.
func TestDetour_ReturnsToTheFirstOpenRequiredExercise(t *testing.T) {
	w := newWalker(t)
	newcomer := route.New(w.course, route.Learner{})
	all := w.course.Exercises()
	for i, open := range all {
		if !newcomer.Requires(open) {
			continue
		}
		for _, detour := range detoursOf(open.Chapter()) {
			last := detour[len(detour)-1]
			t.Run(last.Title+" before "+open.Title, func(t *testing.T) {
				w.t = t
				clear(w.progress.Exercises)
				for _, e := range slices.Concat(slices.DeleteFunc(slices.Clone(all[:i]), newcomer.Optional), detour) {
					w.pass(e.ID, true)
				}
				at, printed := w.next()
				printed.Has("You are on " + open.Title + ".")
				assert.Same(t, open, at.NextRequired(last), "the exercise to skip to")
				next := at.Way.Next(at.Way.At(last.Page()))
				require.NotNil(t, next)
				assert.Equal(t, at.Page(), next.Page, "the book's next page")
			})
		}
	}
}

// detoursOf returns each optional exercise of c alone, except that a track is one detour.
func detoursOf(c *course.Chapter) (detours [][]*course.Exercise) {
	var track []*course.Exercise
	for _, e := range c.Exercises {
		if e.Level == course.Stretch && !e.InTrack() {
			detours = append(detours, []*course.Exercise{e})
		} else if e.InTrack() {
			track = append(track, e)
		}
	}
	if track != nil {
		detours = append(detours, track)
	}
	return detours
}

// The book writes its Next link when the page is opened, which is before the first test.
func TestDetour_FromScratchAfterTheWalletLab(t *testing.T) {
	for _, agenda := range [][]string{nil, {"4.17", "4.6", "5.1"}} {
		w := newWalker(t)
		w.progress.Agenda.IDs = agenda
		for id := range strings.FieldsSeq("4.0 4.1 4.3 4.4 4.14 4.15 4.16 4.17") {
			w.pass(id, true)
		}
		at, _ := w.next()
		lesson := at.Way.At("chapters/chapter4/18_scratch/README.md")
		assert.Equal(t, "Failover", at.Way.Next(lesson).Title)
		assert.Empty(t, at.Way.Offers(lesson))

		w.progress.MoveTo(lesson.Exercise.ID)
		w.pass(lesson.Exercise.ID, false)
		_, printed := w.next()
		printed.Has("You are on Failover.")
	}
}

func TestDetour_StaysOnATrackUntilItsEnd(t *testing.T) {
	w := newWalker(t)
	all := w.course.Exercises()
	i := slices.IndexFunc(all, (*course.Exercise).InTrack)
	w.pass(all[i].ID, true)
	at, _ := w.next()
	assert.Equal(t, all[i+1].ID, at.Way.Ahead().ID)
	assert.Equal(t, all[i+1].Page(), at.Way.Next(at.Way.At(all[i].Page())).Page)
}

func TestDetour_OnAnAgenda_ReturnsToTheClass(t *testing.T) {
	w := newWalker(t)
	w.progress.Agenda.IDs = []string{"4.3", "4.17", "4.6", "5.1"}
	w.pass("4.17", true)
	at, _ := w.next()
	assert.Equal(t, "Failover", at.Way.Next(at.Way.At("chapters/chapter4/18_scratch/README.md")).Title)
}
