package slides

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestReadAgendas_AssemblesDeck(t *testing.T) {
	chapters := []*Deck{
		{Slides: []Slide{{Title: "Exercise 1.10: Other", Minutes: 5}, {Title: "Exercise 1.1: First", Minutes: 50}}},
		{Slides: []Slide{{Title: "A", Minutes: 3, Notes: []string{"3 min. Ask."}}, {Title: "Exercise 2.1: Skipped"}, {Title: "B", Minutes: 4}}},
	}
	c := course(t)
	t.Chdir(t.TempDir())
	write(t, "x.md", `### Two days: day 1 (67 minutes)

The first
half. Skip nothing.

| Start | Minutes | Activity |
|---|---|---|
| 0:00 | 7 | Slides *A* to *B* |
| 0:07 | 10 | Demonstration: Run it. |
| 0:17 | 50 | Exercise 1.1 |
`)
	agendas, err := readAgendas("x.md", c, chapters)
	if err != nil || len(agendas) != 1 {
		t.Fatalf("readAgendas = %d decks, %v; want 1", len(agendas), err)
	}
	d := agendas[0]
	got := []string{d.File, d.Title, d.Subtitle}
	for _, s := range d.Slides {
		got = append(got, s.Title+" / "+strings.Join(s.Notes, " "))
	}
	want := []string{
		"two-days-day-1.slide", "Two days: day 1", "The first half",
		"A / 3 min. Ask. On the agenda: 0:00 to 0:03.",
		"B / On the agenda: 0:03 to 0:07.",
		"Demonstration / 10 min. Run it. On the agenda: 0:07 to 0:17.",
		"Exercise 1.1: First / On the agenda: 0:17 to 1:07.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("deck = %q, want %q", got, want)
	}
	if notes := chapters[1].Slides[0].Notes; len(notes) != 1 {
		t.Errorf("the chapter's own notes changed to %q", notes)
	}
}

func TestReadAgendas_TableSetsTheMinutes(t *testing.T) {
	chapter := &Deck{Slides: []Slide{
		{Title: "A", Minutes: 2, Notes: []string{"2 min. Ask."}},
		{Title: "B", Minutes: 4, Notes: []string{"4 min. Show."}},
		{Title: "Exercise 1.1: First", Minutes: 35, Notes: []string{"35 min. Help."}},
	}}
	c := course(t)
	t.Chdir(t.TempDir())
	write(t, "x.md", "# Meetup (30 minutes)\n| 0:00 | 20 | Exercise 1.1 |\n| 0:20 | 10 | Slides *A* to *B* |\n")
	decks, err := readAgendas("x.md", c, []*Deck{chapter})
	must(t, err)
	var got []string
	for _, s := range decks[0].Slides {
		got = append(got, fmt.Sprint(s.Minutes, s.Notes))
	}
	same(t, "the table", got, []string{
		"20 [20 min. Help. On the agenda: 0:00 to 0:20.]",
		"3 [3 min. Ask. On the agenda: 0:20 to 0:23.]",
		"7 [7 min. Show. On the agenda: 0:23 to 0:30.]",
	})
	if problems, note := decks[0].Problems, chapter.Slides[0].Notes[0]; len(problems) > 0 || note != "2 min. Ask." {
		t.Errorf("problems = %v, and the chapter's own note is %q; want none, and no change", problems, note)
	}
}

func TestReadAgendas_Problems(t *testing.T) {
	d := &Deck{Slides: []Slide{{Title: "A", Minutes: 3}, {Title: "Exercise 4.1: Kinds", Minutes: 20}, {Title: "B", Minutes: 4}}}
	d.Slides = append(d.Slides, Slide{Title: "Exercise 4.16: Wallet", Minutes: 27}, Slide{Title: "Exercise 4.14: Adversary", Minutes: 20})
	const head = "### Short (30 minutes)\n\n| Start | Minutes | Activity |\n|---|---|---|\n"
	rows := []struct{ name, text, want string }{
		{"valid agenda", head + "| 0:00 | 3 | Slides *A* |\n| 0:03 | 20 | Exercise 4.1 |\n| 0:23 | 7 | questions |\n", ""},
		{"range of slides", head + "| 0:00 | 7 | Slides *A* to *B* |\n| 0:07 | 23 | lunch |\n", ""},
		{"other tables", head + "| 0:00 | 30 | lunch |\n\n# Other\n\n| cut | gains | say |\n|---|---|---|\n| a | 5 | b |\n", ""},
		{"wrong total", head + "| 0:00 | 31 | lunch |\n", "x.md:1: the rows add up to 31 minutes"},
		{"wrong start", head + "| 0:00 | 10 | lunch |\n| 0:11 | 20 | break |\n", "x.md:6: the row should start at 0:10, not 0:11"},
		{"unknown slide", head + "| 0:00 | 30 | Slides *C* |\n", `x.md:5: no deck has slides "C" to "C"`},
		{"reversed range", head + "| 0:00 | 30 | Slides *B* to *A* |\n", `x.md:5: no deck has slides "B" to "A"`},
		{"unknown exercise", head + "| 0:00 | 30 | Exercise 9.9 |\n", `x.md:5: unknown exercise "9.9"`},
		{"exercise by title", head + "| 0:00 | 20 | exercise kinds |\n| 0:20 | 10 | break |\n", ""},
		{"minutes in words", head + "| 0:00 | 30 | lunch |\n| 0:30 | ten | break |\n", `x.md:6: the minutes must be a number, not "ten"`},
		{"missing cell", head + "| 0:00 | 30 | lunch |\n| 0:30 | Slides *A* |\n", "x.md:6: a row needs three cells"},
		{"missing asterisk", head + "| 0:00 | 30 | Slides *A |\n", "x.md:5: name the slides as *Title*"},
		{"no asterisks", head + "| 0:00 | 30 | Slides A to B |\n", "put the title of each slide between asterisks"},
		{"lab without asterisks", head + "| 0:00 | 30 | Lab A |\n", "put the title of each slide between asterisks"},
		{"only a title", head + "| 0:00 | 30 | *A* to *B* |\n", `x.md:5: begin with "Slides"`},
		{"other slides", head + "| 0:00 | 20 | Slides from our sponsor |\n| 0:20 | 10 | Slide review |\n", ""},
		{"lab", head + "| 0:00 | 27 | Exercise Wallet |\n| 0:27 | 3 | Lab *A* |\n", ""},
		{"no time for the lab", head + "| 0:00 | 27 | Exercise Wallet |\n| 0:27 | 3 | Slides *A* |\n", "x.md:5: Wallet leads to a lab"},
		{"lab that nothing repairs", head + "| 0:00 | 30 | Exercise Adversary |\n", ""},
		{"no agenda", "# Title\n", "no agendas in x.md"},
	}
	c := course(t)
	t.Chdir(t.TempDir())
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			write(t, "x.md", row.text)
			agendas, err := readAgendas("x.md", c, []*Deck{d})
			var got []string
			if err != nil {
				got = append(got, err.Error())
			}
			for _, a := range agendas {
				for _, p := range a.Problems {
					got = append(got, p.String())
				}
			}
			expect(t, got, row.want)
		})
	}
}
