package course_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestRepository_LessonsHaveADebrief(t *testing.T) {
	if testing.Short() {
		t.Skip("checks the lessons, which a learner may have changed")
	}
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	for _, e := range c.Exercises() {
		data, err := os.ReadFile(e.Path(e.TextDir(), "README.md"))
		require.NoError(t, err)
		folded := strings.Contains(string(data), "\n## Debrief\n\n<details>\n")
		assert.True(t, folded, "%s has no folded debrief", e.Name())
	}
}
