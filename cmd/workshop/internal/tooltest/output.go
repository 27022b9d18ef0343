package tooltest

import (
	"strings"
	"testing"
)

// Output is what a command has printed. Its methods report a failure to the test, and return the Output so that they can be chained.
type Output struct {
	Text string

	t    *testing.T
	what string
}

// NewOutput returns an Output with the given text. A failure names its source as what.
func NewOutput(t *testing.T, what, text string) Output {
	t.Helper()
	return Output{Text: text, t: t, what: what}
}

// Has checks that the output contains each of parts.
func (o Output) Has(parts ...string) Output {
	o.t.Helper()
	for _, part := range parts {
		if !strings.Contains(o.Text, part) {
			o.t.Errorf("output of %s does not contain %q:\n%s", o.what, part, o.Text)
		}
	}
	return o
}

// Excludes checks that the output contains none of parts.
func (o Output) Excludes(parts ...string) Output {
	o.t.Helper()
	for _, part := range parts {
		if strings.Contains(o.Text, part) {
			o.t.Errorf("output of %s unexpectedly contains %q:\n%s", o.what, part, o.Text)
		}
	}
	return o
}

// IsOn checks that the output introduces the exercise with the given ID.
func (o Output) IsOn(id string) Output {
	o.t.Helper()
	return o.Has("You are on " + Course(o.t).TitleOf(id) + ".")
}
