package progress_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

func TestUnmodified_RecognizesReleasedStub(t *testing.T) {
	released, err := os.ReadFile("testdata/released-stub.go.txt")
	require.NoError(t, err)
	current := []byte("package counter\n")

	assert.True(t, progress.Unmodified(released, current))
	assert.False(t, progress.Unmodified(append(released, "\nvar more int\n"...), current))
}
