package course_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestName_IdentifiesEveryExercise(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for _, e := range c.Exercises() {
		for _, name := range []string{e.Name(), e.Title, e.ID, e.Dir, e.TextDir(), e.TestDir() + "/"} {
			assert.Equal(t, []string{e.Name()}, course.Names(c.Matches(name)), name)
			assert.Nil(t, c.Chapter(name), name)
		}
	}
}

func TestExercise_NamesAndTitles(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for _, want := range []struct{ typed, name, title string }{
		{"chapter4/lease", "lease", "Lease"},
		{"1.5", "identity", "Identity"},
		{"silence", "receive-timeout", "Receive timeout"},
		{"state", "state", "State"},
		{"lab", "docker-lab", "Docker lab"},
		{"chapter4/lab", "docker-lab", "Docker lab"},
		{"Capstone/State", "restarts", "Restarts"},
		{"boxoffice", "start", "Start"},
	} {
		e, err := c.Exercise(want.typed)
		require.NoError(t, err)
		assert.Equal(t, want.name, e.Name())
		assert.Equal(t, want.title, e.Title)
	}
}

func TestMatches_AFileStandsForItsExercise(t *testing.T) {
	t.Chdir("../../../..")
	c, err := course.Load(".")
	require.NoError(t, err)
	assert.Equal(t, []string{"lease"}, course.Names(c.Matches("chapters/chapter4/15_lease/lease.go")))
	assert.Empty(t, c.Matches("cmd/workshop/main.go"))

	t.Chdir("chapters/chapter4/18_scratch")
	for name, want := range map[string]string{".": "from-scratch", "lease.go": "from-scratch", "../15_lease/lease.go": "lease"} {
		assert.Equal(t, []string{want}, course.Names(c.Matches(name)), name)
	}
}
