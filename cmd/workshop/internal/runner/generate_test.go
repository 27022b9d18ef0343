package runner

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestRunQuietly_IgnoresAWorkspace(t *testing.T) {
	root := tooltest.Workshop(t)
	t.Setenv("GOWORK", "")
	fixture.Write(t, root, "go.work", "go 1.27\n\nuse .\n")
	fixture.Write(t, root, "slides/go.mod", "module slides\n")
	fixture.Write(t, root, "slides/cmd/book/main.go", "package main\n")
	failure, err := runQuietly(t.Context(), "slides", "go", "list", "./cmd/book")
	require.NoError(t, err)
	assert.Empty(t, failure)
}
