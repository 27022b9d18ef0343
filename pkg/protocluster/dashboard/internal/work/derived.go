package work

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// lagThreshold is the lag at which a projection or an index is pointed out.
const lagThreshold = time.Minute

// A Projection describes how far a projection has come.
type Projection struct {
	Kind     string  `json:"kind"`
	Source   string  `json:"source"` // the kind whose events it handles
	Hosted   bool    `json:"hosted"`
	Position uint64  `json:"position"` // of the last event that it has handled
	Lag      float64 `json:"lagSeconds"`
	Next     *Event  `json:"next,omitempty"` // the first event that it has not handled
}

// An Event identifies a stored event.
type Event struct {
	Identity string `json:"identity"` // with its kind
	Version  uint64 `json:"version"`
	Position uint64 `json:"position"`
}

func (e *Event) String() string {
	return fmt.Sprintf("event %d of %s, at position %d", e.Version, e.Identity, e.Position)
}

// NewProjection converts the measurement of a projection.
func NewProjection(p *inspect.Projection) Projection {
	r := Projection{Kind: display.Field(p.Kind), Source: display.Field(p.Source), Hosted: p.Hosted,
		Position: p.Position, Lag: p.Lag.Seconds()}
	if p.NextPosition != 0 {
		r.Next = &Event{display.Field(p.Next.String()), p.NextVersion, p.NextPosition}
	}
	return r
}

// IsBehind reports whether p lags by enough to be pointed out.
func (p *Projection) IsBehind() bool { return p.Lag >= lagThreshold.Seconds() }

// Findings is like [Row.Findings].
func (p *Projection) Findings(detailed bool) []document.Finding {
	if !p.IsBehind() {
		return nil
	}
	f := document.Finding{Problem: true, Text: fmt.Sprintf("%s is %s behind", p.Kind, display.Span(p.Lag))}
	switch {
	case !p.Hosted && detailed:
		f.Text += ", and no member hosts it. If you have removed or renamed it, run the admin command drop -kind " + p.Kind
	case !p.Hosted:
		f.Text += ", and no member hosts it"
	case detailed:
		f.Text += fmt.Sprintf(", and has yet to handle %v. If that stays the same, see the members' warnings", p.Next)
		f.See = p.Next.Identity
	}
	return []document.Finding{f}
}

// An Index describes an index that is incomplete and makes no progress.
type Index struct {
	Kind   string  `json:"kind"`
	Name   string  `json:"name"`
	Hosted bool    `json:"hosted"`
	Lag    float64 `json:"lagSeconds,omitempty"`
	Error  string  `json:"error,omitempty"`
}

// NewIndex converts the measurement of an index.
func NewIndex(ix *inspect.Index) Index {
	return Index{display.Field(ix.Kind), display.Field(ix.Name), ix.Hosted, ix.Lag.Seconds(), display.Field(ix.Error)}
}

// Findings is like [Row.Findings].
func (ix *Index) Findings(detailed bool) []document.Finding {
	stuck, text := ix.Lag >= lagThreshold.Seconds(), fmt.Sprintf("The index %s of %s ", ix.Name, ix.Kind)
	switch {
	case !ix.Hosted && (stuck || detailed):
		text += "is not built, and no member hosts its kind"
	case !stuck:
		return nil
	default:
		text += "has not been brought up to date for " + display.Span(ix.Lag)
	}
	if detailed && ix.Error != "" {
		text += ": " + ix.Error
	}
	return []document.Finding{{Problem: true, Text: text}}
}
