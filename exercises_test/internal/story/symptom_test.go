package story

import (
	"testing"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

func TestFailure_GivenKeepsOnlySupportedLesson(t *testing.T) {
	f := Failure{Misconception: "m", Happened: "Prepared.", Lesson: "Lesson.", Read: "r"}
	found := hang.Finding{Cause: hang.Abandoned, Evidence: "Evidence."}
	if got := f.given(found, false); got.Happened != "Evidence." || got.Misconception != "" || got.Lesson == f.Lesson || got.Read != "" {
		t.Errorf("unsupported failure = %+v, want only the evidence", got)
	}
	if got := f.given(found, true); got.Happened != "Evidence. Prepared." || got.Misconception != "m" || got.Lesson != f.Lesson {
		t.Errorf("supported failure = %+v, want the evidence and then %+v", got, f)
	}
}
