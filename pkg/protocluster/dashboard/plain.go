package dashboard

import (
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strings"
	"time"
)

// plainPage is the data for the page template. It is enough to render the page without
// JavaScript.
type plainPage struct {
	*snapshot

	Query string
	Found *searchResult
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
func (p plainPage) Rates() point {
	if len(p.points) == 0 {
		return point{}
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

// State describes the member's status.
func (m memberInfo) State() string {
	switch {
	case !m.Heard && m.Trouble != "":
		return m.Status + ", no response yet"
	case !m.Heard:
		return m.Status
	case !m.Answers && m.Status == "out":
		return "removed, not responding"
	case !m.Answers:
		return m.Status + ", not responding"
	case m.Status == "out":
		return "removed, still responding"
	}
	return m.Status
}

// LeaseText describes the time left on the member's lease.
func (m memberInfo) LeaseText() string {
	switch {
	case !m.Leases:
		return "not used"
	case !m.Answers:
		return "unknown"
	case !m.Leased:
		return "expired"
	}
	return fmt.Sprintf("%d ms", m.Lease)
}

// KindsText lists the number of activations of each kind.
func (m memberInfo) KindsText() string {
	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(m.Kinds)) {
		parts = append(parts, fmt.Sprintf("%d %s", m.Kinds[kind], kind))
	}
	return strings.Join(parts, ", ")
}

// took formats a duration given in milliseconds.
func took(ms float64) string {
	if ms < 1 {
		return fmt.Sprintf("%.0f µs", ms*1000)
	}
	return fmt.Sprintf("%.1f ms", ms)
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
		"clock": clock, "short": short, "inspectURL": inspectURL, "visible": visible,
		"whole": func(f float64) string { return fmt.Sprintf("%.0f", f) },
		"took":  took,
		"tenth": func(f float64) string { return fmt.Sprintf("%.1f", f) },
	}
	return template.Must(template.New("").Funcs(functions).ParseFS(static, "static/*.html"))
}
