package scratch

import (
	"cmp"
	"slices"
)

// A Step is one line of a timeline.
type Step struct {
	Text       string
	Importance Importance
}

// An Importance decides which steps a short timeline keeps.
type Importance int

// The degrees of importance.
const (
	Background Importance = iota
	Context               // how a member came to serve
	Cause                 // a fault, or a call that bears directly on the failure
	Proof                 // the wrong reply, the one that it contradicts, or the end of a session
)

// A Timeline has the steps that led to a failure, with their Consul calls.
type Timeline []Step

// Shorten returns at most n of the steps. It leaves out the least important ones, starting with the earliest.
func (t Timeline) Shorten(n int) Timeline {
	t = slices.Clone(t)
	for len(t) > max(n, 0) {
		least := slices.MinFunc(t, func(a, b Step) int { return cmp.Compare(a.Importance, b.Importance) })
		i := slices.Index(t, least)
		t = slices.Delete(t, i, i+1)
	}
	return t
}

// Lines returns the text of the steps.
func (t Timeline) Lines() (lines []string) {
	for _, s := range t {
		lines = append(lines, s.Text)
	}
	return lines
}
