package dockerlab

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
)

// margin is how much time before the first action the timeline shows.
const margin = 2 * time.Second

// timeline draws a bar chart for each member and one for unavailable users, followed by a
// list of events.
func timeline(r *checker.Report, actions []Action) string {
	var b strings.Builder
	zero := r.Since
	if len(actions) > 0 {
		zero = actions[0].At
	}
	strips(&b, r, zero)
	b.WriteString("\n")
	for _, e := range events(r, actions) {
		fmt.Fprintf(&b, "  %+8.2f s  %-8s  %s\n", e.at.Sub(zero).Seconds(), e.who, e.what)
	}
	return strings.TrimRight(b.String(), "\n")
}

const (
	width = 64 // maximum width of a chart
	level = " ▁▂▃▄▅▆▇█"
)

// strips charts the number of replies from each member and the number of unavailable
// users.
func strips(b *strings.Builder, r *checker.Report, zero time.Time) {
	if len(r.Cells) == 0 {
		b.WriteString("  no activity\n")
		return
	}
	first, last := r.Cells[0].At, r.Cells[len(r.Cells)-1].At
	columns := int(last.Sub(first)/checker.Tick) + 1
	each := (columns + width - 1) / width // cells per column
	columns = (columns + each - 1) / each
	answers, silent := make(map[string][]int), make([]int, columns)
	for _, name := range Members {
		answers[name] = make([]int, columns)
	}
	for _, c := range r.Cells {
		at := int(c.At.Sub(first)/checker.Tick) / each
		silent[at] = max(silent[at], c.Unavailable)
		for member, n := range c.Answers {
			if row, ok := answers[member]; ok {
				row[at] += n
			}
		}
	}
	most := 1
	for _, row := range answers {
		most = max(most, slices.Max(row))
	}
	for _, name := range Members {
		fmt.Fprintf(b, "  %-11s %s\n", name, bars(answers[name], most))
	}
	fmt.Fprintf(b, "  %-11s %s\n", "unavailable", bars(silent, max(r.Users/3, slices.Max(silent), 1)))
	ruler := []rune(strings.Repeat(" ", columns))
	if at := int(zero.Sub(first)/checker.Tick) / each; at >= 0 && at < columns {
		ruler[at] = '^'
	}
	fmt.Fprintf(b, "  %-11s %s  each column is %v\n", "", string(ruler), time.Duration(each)*checker.Tick)
}

func bars(values []int, most int) string {
	steps := []rune(level)
	var b strings.Builder
	for _, v := range values {
		at := 0
		if v > 0 {
			at = max(1, v*(len(steps)-1)/most)
		}
		b.WriteRune(steps[min(at, len(steps)-1)])
	}
	return b.String()
}

// event is one line of the timeline.
type event struct {
	at   time.Time
	who  string
	what string
}

// events returns the actions and their effects in chronological order.
func events(r *checker.Report, actions []Action) []event {
	var all []event
	for _, a := range actions {
		what := fmt.Sprint(a.Verb, " ", a.Who)
		if a.With != "" {
			what += separator + a.With
		}
		all = append(all, event{a.At, "you", fmt.Sprintf("%s (Docker took %s)", what, seconds(a.Took))})
	}
	all = append(all, views(r)...)
	all = append(all, waves(r)...)
	all = append(all, outages(r)...)
	all = append(all, violations(r)...)
	slices.SortStableFunc(all, func(a, b event) int { return a.at.Compare(b.at) })
	return all
}

func views(r *checker.Report) []event {
	var all []event
	for _, v := range r.Views {
		var gone []string
		for _, name := range Members {
			if !slices.Contains(v.Members, name) {
				gone = append(gone, name)
			}
		}
		text := "all members"
		if len(gone) > 0 {
			text = "without " + strings.Join(gone, ", ")
		}
		all = append(all, event{v.At, "view", fmt.Sprintf("epoch %d: %s", v.Epoch, text)})
	}
	return all
}

// waveGap is the gap between activations on a member that starts a new wave.
const waveGap = 2 * time.Second

// waves summarizes each burst of activations on a member as one event.
func waves(r *checker.Report) []event {
	var all []event
	for _, name := range Members {
		var w checker.Wave
		end := func() {
			if w.N > 0 {
				text := fmt.Sprintf("activates %s within %s", countUsers(w.N), seconds(w.Last.Sub(w.First)))
				all = append(all, event{w.First, name, text})
			}
		}
		for _, c := range r.Cells {
			next := c.Begun[name]
			switch {
			case next.N == 0:
			case w.N > 0 && next.First.Sub(w.Last) < waveGap:
				w.N, w.Last = w.N+next.N, next.Last
			default:
				end()
				w = next
			}
		}
		end()
	}
	return all
}

// outages returns events for the start and end of each outage.
func outages(r *checker.Report) []event {
	var all []event
	for _, g := range r.Gaps() {
		all = append(all, event{g.From, "client", "outage begins, affecting " + countUsers(g.Users)})
		if !g.Open {
			all = append(all, event{g.To, "client", fmt.Sprintf("all users are available again after %s", seconds(g.To.Sub(g.From)))})
		}
	}
	return all
}

// shown is the number of violations of each kind that the timeline lists.
const shown = 3

func violations(r *checker.Report) []event {
	var all []event
	n := map[checker.Kind]int{}
	for _, b := range r.Violations {
		if n[b.Kind]++; n[b.Kind] <= shown {
			all = append(all, event{b.At, "VIOLATED", fmt.Sprintf("%s, user/%s: %s", b.Kind, b.User, b.Text)})
		}
	}
	return all
}
