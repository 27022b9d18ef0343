package page

import (
	"fmt"
	"html/template"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// plainPage is the data for the page template. It is enough to render the page without
// JavaScript.
type plainPage struct {
	*snapshot

	Query string
	Found *survey.SearchResult
	Fault *httpError

	Inspector bool
}

// Events returns the 30 most recent events, newest first.
func (p plainPage) Events() []event {
	events := slices.Clone(p.events)
	slices.SortStableFunc(events, func(a, b event) int { return b.At.Compare(a.At) })
	return events[:min(len(events), 30)]
}

// Rates returns the latest point, or the zero point if there is none.
func (p plainPage) Rates() survey.Point {
	if len(p.points) == 0 {
		return survey.Point{}
	}
	return p.points[len(p.points)-1]
}

// Error returns the reason why the search failed, if it did.
func (p plainPage) Error() string {
	if p.Fault == nil {
		return ""
	}
	return p.Fault.text
}

// templates parses the embedded HTML templates.
func templates() *template.Template {
	clock := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return t.Format("15:04:05.0")
	}
	functions := template.FuncMap{
		"clock": clock, "short": display.Epoch, "inspectURL": document.InspectURL, "visible": document.Visible,
		"whole": func(f float64) string { return fmt.Sprintf("%.0f", f) },
		"took":  display.Took,
		"tenth": func(f float64) string { return fmt.Sprintf("%.1f", f) },
	}
	return template.Must(template.New("").Funcs(functions).ParseFS(static, "static/*.html"))
}
