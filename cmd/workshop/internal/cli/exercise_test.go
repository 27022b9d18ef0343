package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestSelectExercises_AcceptsTitlesWithoutQuotes(t *testing.T) {
	got, err := SelectExercises(tooltest.Course(t), strings.Fields("Remote ask ask first cluster 4.15 PID cache"))
	require.NoError(t, err)
	assert.Equal(t, []string{"Remote ask", "Ask", "First cluster", "Lease", "PID cache"}, course.Titles(got))
}
