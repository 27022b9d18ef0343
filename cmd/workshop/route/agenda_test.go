package route_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

func describe(r route.Row) string {
	switch {
	case r.Err != nil:
		return "error: " + r.Err.Error()
	case r.Exercise != nil:
		return r.Exercise.ID
	case r.First != "":
		return r.First + ".." + r.Last
	}
	return "other: " + r.Activity
}

func TestParseAgendas_Rows(t *testing.T) {
	c := readCourse(t)
	const exercise, lab = `error: write it as "Exercise Lease"`, "error: name the slide of the lab"
	for cells, want := range map[string]string{
		"5 | **Exercise Lease**":             "4.15",
		"5 | _Exercise 4.15_":                "4.15",
		"5 | `Exercise 15_lease`":            "4.15",
		"**5** | Exercise [Lease](../lease)": "4.15",
		"5 | Slides _A?_ to _B_":             "A?..B",
		"5 | **Slides *A* to *B***":          "A..B",
		"5 | Lab _A_":                        "A..A",
		"5 | **Lunch**":                      "other: Lunch",
		"5 | Lab tour":                       "other: Lab tour",
		"5 | Docker lab: Show it.":           "other: Docker lab: Show it.",
		"0 | End":                            "other: End",
		"5 | Lease":                          exercise,
		"5 | 4.15":                           exercise,
		"5 | ~~Exercise Lease~~":             exercise,
		"5 | Lab wallet":                     lab,
		"5 | The wallet lab":                 lab,
		"0 | Exercise Lease":                 "error: an exercise needs at least a minute",
		"-5 | Break":                         "error: the minutes must be a number",
	} {
		got := describe(route.ParseAgendas(c, "# Day\n| 0:00 | "+cells+" |\n")[0].Rows[0])
		assert.True(t, strings.HasPrefix(got, want), "%s is read as %q, want %q", cells, got, want)
	}
}

func TestParseAgendas_Sections(t *testing.T) {
	c := readCourse(t)
	const a, b = "| 0:00 | 5 | A |\n", "| 0:05 | 5 | B |\n"
	for _, tt := range []struct{ name, guide, want string }{
		{"comment", "# Day\n<!--\n" + a + "-->\n" + b, "day B:5"},
		{"comment in a table", "# Day\n" + a + "<!-- " + b[:len(b)-1] + " -->\n| | 5 | C |\n", "day A:2 C:4"},
		{"code block", "# Day\n```sh\n# Example\n" + a + "```\n" + b, "day B:6"},
		{"subheading", "## Day\n" + a + "### Afternoon\n" + b, "day A:2 B:4"},
		{"only subheadings", "## Day (10 minutes)\n### Morning\n" + a + "### Afternoon\n" + b, "day A:3 B:5"},
		{"agenda in a subsection", "## Day\n" + a + "### Short (5 minutes)\n" + a, "day A:2 short A:4"},
		{"two agendas", "# Agendas\n## Day\n" + a + "## Night\n" + a, "day A:3 night A:5"},
	} {
		var got []string
		for _, day := range route.ParseAgendas(c, tt.guide) {
			got = append(got, day.Agenda)
			for _, row := range day.Rows {
				got = append(got, fmt.Sprint(row.Activity, ":", row.Line))
			}
		}
		assert.Equal(t, tt.want, strings.Join(got, " "), tt.name)
	}
}
