package course_test

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestRepository_LessonsHaveADebriefAndLinkToTheirNeighbors(t *testing.T) {
	c, err := course.Load("../../../..")
	require.NoError(t, err)
	all := c.Exercises()
	for i, e := range all {
		data, err := os.ReadFile(e.Path(e.TextDir(), "README.md"))
		require.NoError(t, err)
		_, rest, folded := strings.Cut(string(data), "\n## Debrief\n\n<details>\n")
		assert.True(t, folded, "%s has no folded debrief", e.Name())
		_, links, _ := strings.Cut(rest, "\nPrevious: ")
		previous, next, _ := strings.Cut(links, "Next: ")
		if i > 0 {
			assert.Contains(t, previous, all[i-1].Dir+"/README.md)", "the link before %s", e.Name())
		}
		if i+1 < len(all) {
			assert.Contains(t, next, all[i+1].Dir+"/README.md)", "the link after %s", e.Name())
		}
	}
}
