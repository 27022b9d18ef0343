package learner

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestReasons_OnlyNewChangesToFailingTests(t *testing.T) {
	e := &course.Exercise{Changes: []course.Change{
		{Tests: []string{"TestA"}, Why: "old"}, {Tests: []string{"TestA"}, Why: "a"}, {Tests: []string{"TestB"}, Why: "b"}, {Why: "any"},
	}}
	assert.Equal(t, []string{"a", "any"}, ChangeReasons(e, progress.Record{Revision: 2, Failing: []string{"TestA"}}))
	assert.Empty(t, ChangeReasons(e, progress.Record{Revision: 2}))
	assert.Empty(t, ChangeReasons(e, progress.Record{Revision: 9, Failing: []string{"TestA"}}), "after a downgrade")
}

func TestStages_AnEarlierPassIsToldThatTheLabIsStricter(t *testing.T) {
	c := tooltest.Course(t)
	r := tooltest.StagesWith(map[string]labproc.Outcome{scratch.Sweep: labproc.Failed})
	var err error
	r.Exercise, err = c.Exercise(scratch.Exercise)
	require.NoError(t, err)
	record := progress.Record{Passed: "with v0.11.0", Revision: 1}
	RecordFailure(&record, r)
	assert.Contains(t, strings.Join(ChangeReasons(r.Exercise, record), " "), "stricter")
	RecordPass(&record, r.Exercise, "now", false)
	RecordFailure(&record, r)
	assert.Empty(t, ChangeReasons(r.Exercise, record))
}
