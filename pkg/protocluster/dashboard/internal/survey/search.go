package survey

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// SearchResult holds everything known about one identity.
type SearchResult struct {
	Identity string        `json:"identity"`
	Dot      uint64        `json:"dot"` // ID of its dot, if it is sampled
	Answer   string        `json:"answer"`
	Where    string        `json:"where,omitempty"` // address of its host
	Stays    []Activation  `json:"stays"`           // newest first
	Unasked  []string      `json:"unasked"`         // names of the members that did not respond
	Failure  *StartFailure `json:"failure,omitempty"`
}

// NewSearchResult describes id, given its history and its latest IdentityReport. The reporter is the local node's.
func NewSearchResult(r *reporter.Reporter, id cluster.Identity, activations []Activation, seen *IdentityReport) *SearchResult {
	f := &SearchResult{
		Identity: display.Shorten(id.String()), Dot: Dot(recorder.Hash(id)),
		Stays: append([]Activation{}, activations...), Unasked: seen.Unasked, Failure: seen.Failure,
	}
	f.summarize(seen.Starting)
	if seen.stay != nil && f.Where != "" {
		f.Answer += describeStay(seen.stay)
	}
	if f.Where == "" && len(r.Node().View().Members) > 0 && !r.IsHosted(id.Kind) {
		f.Answer = fmt.Sprintf("%s can't start: no member hosts kind %s", f.Identity, display.Shorten(id.Kind))
	}
	return f
}

// Dot returns the ID of the dot for an identity's hash. It is truncated to fit a JavaScript number.
func Dot(hash uint64) uint64 {
	const exactBits = 53
	return hash >> (64 - exactBits)
}

// describeStay continues the sentence that says where a staying activation is.
func describeStay(s *dashboardpb.Stay) string {
	others := ""
	if s.GetCalls() > 1 {
		others = " and " + display.Number(s.GetCalls()-1, "later call", "later calls")
	}
	left := max(time.Duration(s.GetLeft()), 0)
	return fmt.Sprintf(". It has to move, but is staying for a call of %s (ID %s, running for %s)%s, until %s at the latest (in %s)",
		display.Shorten(s.GetMethod()), display.Shorten(s.GetId()), display.Span(time.Duration(s.GetAge()).Seconds()), others,
		time.Now().Add(left).UTC().Format("15:04:05 UTC"), display.Span(left.Seconds()))
}

// summarize sets Where and the one-sentence Answer. The argument names a member on which the identity is starting.
func (f *SearchResult) summarize(starting string) {
	var here []Activation
	for _, s := range f.Stays {
		if s.Lives && s.Seen {
			here = append(here, s)
		}
	}
	switch {
	case f.Failure != nil && len(here) == 0 && starting == "" && time.Since(f.Failure.Last) >= StaleFailure:
		f.Answer = fmt.Sprintf("%s could not start, and no message has tried since: %s", f.Identity, f.Failure.Describe(time.Now()))
	case f.Failure != nil && (len(here) == 0 || starting != ""):
		f.Answer = fmt.Sprintf("%s %s: %s", f.Identity, f.Failure.Verb(), f.Failure.Describe(time.Now()))
	case starting != "" && len(here) == 0:
		f.Answer = fmt.Sprintf("%s is starting on %s", f.Identity, starting)
	case len(here) == 1:
		f.Where = here[0].Address
		f.Answer = fmt.Sprintf("%s is on %s", f.Identity, here[0].Name)
	case len(here) > 1:
		f.Where = here[0].Address
		f.Answer = fmt.Sprintf("%s is active on %d members; the newest activation is on %s", f.Identity, len(here), here[0].Name)
	case len(f.Stays) > 0 && (f.Stays[0].Lives || f.Stays[0].lost):
		f.Answer = fmt.Sprintf("%s was on %s, which is no longer responding", f.Identity, f.Stays[0].Name)
	case len(f.Unasked) > 0:
		f.Answer = fmt.Sprintf("%s is not active on any responding member", f.Identity)
	default:
		f.Answer = fmt.Sprintf("%s is not active; the next message will activate it", f.Identity)
	}
}
