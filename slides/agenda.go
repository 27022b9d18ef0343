package slides

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// checkAgendas checks each table in file that has the columns Start, Minutes and Activity.
// Every row must start when the previous one ends, the total must match the table's heading,
// and slides and exercises must get the time that their notes and manifests specify.
func checkAgendas(file string, decks []*Deck, exercises map[string]int) ([]Problem, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	a := &agenda{file: file, decks: decks, exercises: exercises}
	for i, line := range strings.Split(string(text), "\n") {
		a.line = i + 1
		if strings.HasPrefix(line, "#") {
			a.end()
			a.heading, a.at = line, i+1
		}
		if cells := strings.Split(line, " | "); len(cells) == 3 {
			a.row(strings.TrimPrefix(cells[0], "| "), cells[1], strings.TrimSuffix(cells[2], " |"))
		}
	}
	a.end()
	if a.tables == 0 {
		a.report(1, "no agendas found")
	}
	return a.problems, nil
}

// An agenda holds the state of checkAgendas as it reads a file.
type agenda struct {
	file      string
	decks     []*Deck
	exercises map[string]int // minutes, by exercise number

	heading string
	at      int // line number of the heading
	line    int
	inTable bool
	minutes int // total of the rows read so far

	tables   int
	problems []Problem
}

func (a *agenda) report(line int, format string, args ...any) {
	a.problems = append(a.problems, Problem{a.file, line, fmt.Sprintf(format, args...)})
}

// end checks the total of the current table, if there is one.
func (a *agenda) end() {
	if a.inTable {
		a.tables++
		match := regexp.MustCompile(`(\d+) minutes`).FindStringSubmatch(a.heading)
		if match == nil || match[1] != strconv.Itoa(a.minutes) {
			a.report(a.at, "the rows add up to %d minutes, but the heading is %q", a.minutes, a.heading)
		}
	}
	a.inTable, a.minutes = false, 0
}

// row checks one table row. It ignores tables that are not agendas.
func (a *agenda) row(at, minutes, activity string) {
	if at == "Start" && minutes == "Minutes" {
		a.inTable = true
		return
	}
	n, err := strconv.Atoi(minutes)
	if !a.inTable || err != nil {
		return
	}
	if want := fmt.Sprintf("%d:%02d", a.minutes/60, a.minutes%60); at != want {
		a.report(a.line, "the row should start at %s, not %s", want, at)
	}
	a.minutes += n
	if want, known := a.duration(activity); known && want != n {
		a.report(a.line, "%s should take %d minutes, not %d", activity, want, n)
	}
}

// duration returns the length of an activity that is an exercise or a range of slides.
func (a *agenda) duration(activity string) (minutes int, known bool) {
	if id, ok := strings.CutPrefix(activity, "Exercise "); ok {
		minutes, known = a.exercises[id]
		if !known {
			a.report(a.line, "unknown exercise %s", id)
		}
		return minutes, known
	}
	names, ok := strings.CutPrefix(activity, "Slides *")
	if !ok {
		return 0, false
	}
	first, last, several := strings.Cut(strings.TrimSuffix(names, "*"), "* to *")
	if !several {
		last = first
	}
	for _, d := range a.decks {
		from, to := d.slide(first), d.slide(last)
		if from < 0 || to < from {
			continue
		}
		for _, s := range d.Slides[from : to+1] {
			if s.Heading().Kind != "Exercise" {
				minutes += s.Minutes
			}
		}
		return minutes, true
	}
	a.report(a.line, "no deck has slides %q to %q", first, last)
	return 0, false
}

// slide returns the index of the slide with the given title, or -1 if there is none.
func (d *Deck) slide(title string) int {
	return slices.IndexFunc(d.Slides, func(s Slide) bool { return s.Title == title })
}
