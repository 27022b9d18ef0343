package room

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Limits that keep the page on one screen. Lists show their most important entries first.
const (
	maxMistakesShown = 2
	maxHandsShown    = 4 // raised hands
	fewRows          = 3
	manyRows         = 7
)

// view is the data for the instructor's page.
type view struct {
	Line     string // the command that learners run to join
	Everyone int
	Quiet    int
	Summary  string

	Rows      []row
	Size      string // size class of Rows: few, some or many
	Hands     []hand
	MoreHands int // raised hands not shown
	Mistakes  []mistake
}

// row is an exercise that at least one learner is on.
type row struct {
	ID, Title string
	Marks     []mark
	Blanks    int // padding to the length of the longest row
	Working   int
	Solved    int
	Minutes   int // median time spent by the learners who have worked on it
	Plan      int
	Long      bool // the median exceeds the estimate
}

// mark represents one learner.
type mark struct{ Kind, Says string }

type hand struct {
	Sign, Color string
	Exercise    string // its title
	Minutes     int
}

type mistake struct {
	Count           int
	Title           string
	Claim, Question string

	id string
}

// buildView builds the page's data as of now.
func (ls learners) buildView(exercises []*course.Exercise, plan agenda.Agenda, said mistakes, now time.Time) view {
	v := view{Everyone: len(ls)}
	for _, l := range ls {
		if l.quiet(now) {
			v.Quiet++
		}
	}
	titles := map[string]string{}
	for _, e := range exercises {
		titles[e.ID] = e.Title
		if r := ls.row(e, plan.MinutesOf(e), now); len(r.Marks) > 0 {
			v.Rows = append(v.Rows, r)
		}
	}
	longest := 0
	for _, r := range v.Rows {
		longest = max(longest, len(r.Marks))
	}
	for i := range v.Rows {
		v.Rows[i].Blanks = longest - len(v.Rows[i].Marks)
	}
	up := ls.hands()
	for _, l := range up[:min(len(up), maxHandsShown)] {
		waited := minutes(now.Sub(l.Raised))
		v.Hands = append(v.Hands, hand{Sign: l.Sign, Color: colorOf(l.Sign), Exercise: titles[l.Exercise], Minutes: waited})
	}
	v.MoreHands = len(up) - len(v.Hands)
	v.Mistakes = ls.mistakes(exercises, said, now)
	v.Summary, v.Size = ls.summary(v), size(len(v.Rows))
	return v
}

func size(rows int) string {
	switch {
	case rows <= fewRows:
		return "few"
	case rows <= manyRows:
		return "some"
	}
	return "many"
}

func (ls learners) row(e *course.Exercise, plan int, now time.Time) row {
	r := row{ID: e.ID, Title: e.Title, Plan: plan}
	var spent []time.Duration
	for _, l := range ls {
		if t := l.spent(e.ID, now); t > 0 {
			spent = append(spent, t)
		}
		if l.Exercise != e.ID {
			continue
		}
		m := mark{Kind: string(l.State), Says: l.Sign}
		if l.State == Solved {
			r.Solved++
		} else {
			r.Working++
		}
		if l.quiet(now) {
			m.Kind += " quiet"
		}
		if !l.Raised.IsZero() {
			m.Kind += " raised"
		}
		r.Marks = append(r.Marks, m)
	}
	slices.SortFunc(r.Marks, func(a, b mark) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Says, b.Says)) })
	if len(spent) > 0 {
		slices.Sort(spent)
		r.Minutes = minutes(spent[len(spent)/2])
	}
	r.Long = r.Minutes > r.Plan
	return r
}

// mistakes returns the most common mistakes among active learners, most common first.
// Ties are in course order.
func (ls learners) mistakes(exercises []*course.Exercise, said mistakes, now time.Time) []mistake {
	var found []mistake
	for _, e := range exercises {
		counts := map[string]int{}
		for _, l := range ls {
			if l.Exercise == e.ID && l.State == Working && l.Mistake != "" && !l.quiet(now) {
				counts[l.Mistake]++
			}
		}
		for _, id := range slices.Sorted(maps.Keys(counts)) {
			m := said.of(e, id)
			m.Count, m.Title = counts[id], e.Title
			found = append(found, m)
		}
	}
	slices.SortStableFunc(found, func(a, b mistake) int { return cmp.Compare(b.Count, a.Count) })
	return found[:min(len(found), maxMistakesShown)]
}

// summary describes the exercise that most learners are on.
func (ls learners) summary(v view) string {
	if len(v.Rows) == 0 {
		return ""
	}
	most := slices.MaxFunc(v.Rows, func(a, b row) int { return cmp.Compare(len(a.Marks), len(b.Marks)) })
	solved := 0
	for _, l := range ls {
		if slices.Contains(l.Passed, most.ID) {
			solved++
		}
	}
	return fmt.Sprintf("Most learners are on %s. Finished: %d of %d.", most.Title, solved, v.Everyone)
}

func minutes(d time.Duration) int { return int(d.Round(time.Minute) / time.Minute) }
