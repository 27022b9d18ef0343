package survey

import (
	"cmp"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// maxActivations is the number of activations kept per identity.
const maxActivations = 16

// Activation describes one activation of an identity.
type Activation struct {
	Address string        `json:"address"`
	Name    string        `json:"name"`
	Colour  int           `json:"colour"`
	Lives   bool          `json:"lives"`           // according to its member's last response
	Seen    bool          `json:"seen"`            // its member responded to this search
	Token   string        `json:"token,omitempty"` // fencing token
	Epoch   uint64        `json:"epoch,string"`    // of the token or, if there is none, of the member's view at activation
	Began   time.Time     `json:"began"`
	Ended   time.Time     `json:"ended,omitzero"`
	End     string        `json:"end,omitempty"` // how it ended
	Handled uint64        `json:"handled"`       // number of messages
	Last    []LastMessage `json:"last"`          // newest first
	Why     string        `json:"why"`           // why it was activated on this member

	Detail *dashboardpb.Activation `json:"-"` // as reported
	system string
	serial uint64
	left   bool // its member left the view or restarted
	lost   bool // it was still active when its member last responded
}

// LastMessage describes a recently handled message, without its content.
type LastMessage struct {
	Type    string    `json:"type"`
	Method  string    `json:"method,omitempty"`
	At      time.Time `json:"at"`
	Waited  float64   `json:"waited"`            // milliseconds in the mailbox
	Took    float64   `json:"took"`              // milliseconds
	Paused  float64   `json:"paused,omitempty"`  // the part of Took that went to the database and to encoding
	Saved   float64   `json:"saved,omitempty"`   // milliseconds in saves, during and after the handler
	Encoded float64   `json:"encoded,omitempty"` // milliseconds in encoding the state
	Outcome string    `json:"outcome"`           // "handled" (one-way), "asked" (a request), "posted" or "panicked"
}

// Label returns the outcome in the form shown to people.
func (m LastMessage) Label() string {
	return cmp.Or(map[string]string{"handled": "one-way", "asked": "request"}[m.Outcome], m.Outcome)
}

// A History holds the known activations of one identity. It is not safe for concurrent use.
type History struct {
	ID          cluster.Identity
	activations []Activation
}

// Add merges the activations in seen into the history, and returns a copy of the whole history, newest first.
func (f *History) Add(seen *IdentityReport, now *Snapshot) []Activation {
	f.merge(seen.reported, now)
	activations := slices.Clone(f.activations)
	explain(activations, now)
	return activations
}

func (f *History) merge(reported []Activation, now *Snapshot) {
	asked := make(map[string]string) // system ID by address, for the members that responded
	for i := range f.activations {
		f.activations[i].Seen = false
	}
	for _, s := range reported {
		asked[s.Address] = s.system
		if s.serial == 0 {
			continue // the member responded but has no activations
		}
		i := slices.IndexFunc(f.activations, func(o Activation) bool { return o.system == s.system && o.serial == s.serial })
		if i < 0 {
			f.activations = append(f.activations, s)
			continue
		}
		s.Began = f.activations[i].Began // times are derived from ages and would otherwise jitter
		f.activations[i] = s
	}
	for i := range f.activations {
		s := &f.activations[i]
		m, known := now.Member(s.Address)
		system, answered := asked[s.Address]
		s.left = !known || m.Status == "out" || answered && system != s.system
		if s.Lives && answered && system != s.system {
			s.Lives, s.End = false, "lost when its process exited"
		}
	}
	slices.SortFunc(f.activations, func(a, b Activation) int {
		return cmp.Or(cmp.Compare(b.Epoch, a.Epoch), b.Began.Compare(a.Began), cmp.Compare(b.serial, a.serial))
	})
	f.activations = f.activations[:min(len(f.activations), maxActivations)]
}

// newActivationInfo converts an activation reported by m.
func newActivationInfo(m Member, system string, a *dashboardpb.Activation, now time.Time) Activation {
	ago := func(ns int64) time.Time { return now.Add(-time.Duration(ns)) }
	s := Activation{
		Address: m.Address, Name: m.Name, Colour: m.Colour, Lives: !a.GetOver(), Seen: true, Epoch: cmp.Or(a.GetEpoch(), a.GetView()),
		Began: ago(a.GetAge()), Handled: a.GetHandled(), Last: []LastMessage{}, system: system, serial: a.GetSerial(), Detail: a,
	}
	if a.GetEpoch() > 0 {
		s.Token = token(a.GetEpoch(), a.GetCounter())
	}
	if a.GetOver() {
		s.Ended, s.End = ago(a.GetGone()), ends[a.GetEnd()]
	}
	if a.GetOver() && a.GetUnsaved() != "" && !a.GetSaved() {
		s.End = "stopped because a save failed"
	}
	for _, l := range a.GetLast() {
		outcome := "handled"
		switch {
		case l.GetPanicked():
			outcome = "panicked"
		case l.GetPosted():
			outcome = "posted"
		case l.GetAsked():
			outcome = "asked"
		}
		s.Last = append(s.Last, LastMessage{Type: display.Shorten(l.GetType()), Method: display.Shorten(l.GetMethod()), At: ago(l.GetAge()),
			Waited: display.Milliseconds(time.Duration(l.GetWaited())), Took: display.Milliseconds(time.Duration(l.GetTook())),
			Paused: display.Milliseconds(time.Duration(l.GetPaused())), Saved: display.Milliseconds(time.Duration(l.GetSaved())),
			Encoded: display.Milliseconds(time.Duration(l.GetEncoded())), Outcome: outcome})
	}
	return s
}

var ends = map[dashboardpb.End]string{ //nolint:gochecknoglobals // Constant table.
	dashboardpb.End_STOPPED: "stopped",
	dashboardpb.End_DROPPED: "dropped because its member lost ownership, or to reload its state",
	dashboardpb.End_DRAINED: "handed off because its member was leaving",
	dashboardpb.End_FAILED:  "failed to start",
}
