package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestAddTests_FoldsWhatDoesNotFit(t *testing.T) {
	r := &suite.Result{Exercise: &course.Exercise{}, Ended: suite.Failed}
	for i, outcome := range "ppffffffps--" {
		name := fmt.Sprint("TestCase", i)
		r.Exercise.Tests = append(r.Exercise.Tests, name)
		if ended, ok := map[rune]suite.Outcome{'p': suite.Passed, 'f': suite.Failed, 's': suite.Skipped}[outcome]; ok {
			r.Tests = append(r.Tests, &suite.Test{Name: name, Ended: ended})
		}
	}
	for _, test := range []struct {
		room, lines int
		last        string
	}{
		{12, 12, "-     case11"},
		{11, 7, "…     3 passed, 1 skipped, 2 not run"},
		{5, 5, "…     2 more failed, 3 passed, 1 skipped, 2 not run"},
		{-9, 4, "…     3 more failed, 3 passed, 1 skipped, 2 not run"},
	} {
		p := &page{term: new(terminal.Terminal)}
		(&Verdict{Result: r, Failure: r.Test("TestCase7")}).addTests(p, test.room)
		if got := p.String(); strings.Count(got, "\n") != test.lines || !strings.HasSuffix(got, test.last+"\n") ||
			!strings.Contains(got, "FAIL  case7") {
			t.Errorf("with room for %d lines, got\n%swant %d lines that include case7 and end with %q", test.room, got, test.lines, test.last)
		}
	}
}

func TestBar_MovesWithTheFirstStep(t *testing.T) {
	assert.Equal(t, "[....................]", terminal.ProgressBar(0, 1000))
	assert.Equal(t, "[#...................]", terminal.ProgressBar(1, 1000))
}

func TestWords(t *testing.T) {
	for test, want := range map[string]string{
		"TestRegister_KeepsFirst":       "Register: keeps first",
		"TestApply_ALateEventIsIgnored": "Apply: a late event is ignored",
		"TestGet_PIDCacheIsAskedFirst":  "Get: PID cache is asked first",
		"TestLocate":                    "locate",
	} {
		if got := PhraseOf(test); got != want {
			t.Errorf("words(%s) = %q, want %q", test, got, want)
		}
	}
}

func TestScore_LeavesOutTheLearnersOwnTests(t *testing.T) {
	r := tooltest.PassingResult(&course.Exercise{Tests: []string{"TestA", "TestB"}})
	r.Tests[0].Ended = suite.Failed
	r.Tests = append(r.Tests, &suite.Test{Name: "TestMine", Ended: suite.Passed})
	assert.Equal(t, "1 of 2 tests pass", (&Verdict{Result: r}).Score())

	r.Partial = true
	assert.Equal(t, "1 of 2 selected tests pass", (&Verdict{Result: r}).Score())
}

func TestStoppedAtStub_LeavesOutTheLearnersOwnTests(t *testing.T) {
	assert.True(t, stoppedAtStub(&suite.Result{
		Exercise: &course.Exercise{ID: "9.1", Tests: []string{"TestA"}},
		Tests:    []*suite.Test{{Name: "TestA", Ended: suite.Failed, Awaits: "9.1"}, {Name: "TestMine", Ended: suite.Passed}},
	}))
}
