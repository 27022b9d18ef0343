package survey

import (
	"fmt"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// StaleFailure is the age from which a failed start is reported in the past tense.
const StaleFailure = inspect.StaleFailure

// PastFailures is how long a failed start, a failed save or a panic is mentioned at all.
const PastFailures = 10 * time.Minute

// A StartFailure describes why an identity can't start.
type StartFailure struct {
	Member string    `json:"member"`
	Times  uint64    `json:"times"` // zero if no member has the identity's own record
	Last   time.Time `json:"last"`
	Error  string    `json:"error,omitempty"`

	Kind      *KindFailure `json:"kind,omitempty"`      // stands in for the identity's own record
	Uncertain bool         `json:"uncertain,omitempty"` // only Kind suggests that the identity has failed
}

// Verb returns the words that follow the identity's name.
func (f *StartFailure) Verb() string {
	if f.Uncertain {
		return "may be unable to start"
	}
	return "can't start"
}

// Describe returns a clause about the failure, to follow the verb and a colon.
func (f *StartFailure) Describe(now time.Time) string {
	when := f.Member + " " + display.Relative(f.Last, now)
	switch {
	case f.Uncertain:
		return "its own record, if it had one, was discarded; " + f.Kind.Describe(now)
	case f.Kind != nil:
		return "it failed on " + when + ", and its own error was discarded; " + f.Kind.Describe(now)
	case f.Times == 0:
		return "it failed on " + when + "; look for the error in that member's log"
	}
	return withError(fmt.Sprintf("it failed %s, most recently on %s", display.Number(f.Times, "time", "times"), when), f.Error)
}

// IsLoad reports whether the known error comes from loading the state.
func (f *StartFailure) IsLoad() bool {
	const prefix = "state: load "
	return strings.Contains(f.Error, prefix) || f.Kind != nil && strings.Contains(f.Kind.Error, prefix)
}

// HideErrors removes the text of the errors.
func (f *StartFailure) HideErrors() {
	f.Error = ""
	if f.Kind != nil {
		f.Kind.Error = ""
	}
}

// A KindFailure summarizes the failed starts of a kind on a member that has discarded some of their records.
type KindFailure struct {
	Kind   string    `json:"kind"`
	Member string    `json:"member"`
	Times  uint64    `json:"times"`
	Last   time.Time `json:"last"`
	Error  string    `json:"error,omitempty"` // the latest, of any identity

	discarded time.Time // when the latest of the discarded failures happened
}

// Describe returns a clause about the failures.
func (k *KindFailure) Describe(now time.Time) string {
	return withError(fmt.Sprintf("%s failed on %s, the latest %s",
		display.Number(k.Times, "recent start of kind "+k.Kind+" has", "recent starts of kind "+k.Kind+" have"),
		k.Member, display.Relative(k.Last, now)), k.Error)
}

func withError(text, err string) string {
	if err == "" {
		return text
	}
	return text + ": " + err
}
