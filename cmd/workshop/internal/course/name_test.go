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
		for _, name := range []string{e.Name(), e.ID, e.Dir, e.TextDir(), e.TestDir() + "/"} {
			assert.Equal(t, []string{e.Name()}, course.Names(c.Matches(name)), name)
			assert.Nil(t, c.Chapter(name), name)
		}
	}
}

func TestExercise_NamesAndLabels(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for _, want := range []struct{ typed, name, label string }{
		{"chapter4/lease", "lease", "Part 2, step 2: Lease (4.15)"},
		{"placement", "placement", "Part 1, step 3: Placement (4.3)"},
		{"1.5", "identity", "Chapter 1, optional: Identity (1.5)"},
		{"state", "chapter4/state", "Part 3, optional: State (4.10)"},
		{"lab", "chapter4/lab", "Part 3, step 3: Lab (4.11)"},
		{"Capstone/State", "capstone/state", "Capstone, step 2: Restarts (6.2)"},
		{"boxoffice", "start", "Capstone, step 1: Start (6.1)"},
	} {
		e, err := c.Exercise(want.typed)
		require.NoError(t, err)
		assert.Equal(t, want.name, e.Name())
		assert.Equal(t, want.label, e.Label())
	}
}
