package code

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// An editor may create a file while the others are being backed up.
func TestOverwrite_RemovesOnlyBackedUpFiles(t *testing.T) {
	root := tooltest.Workshop(t)
	const dir = "chapters/chapter9/01_one/"
	stub := fixture.Read(t, root, tooltest.One)
	fixture.Write(t, root, tooltest.One, "package one\n")
	fixture.Write(t, root, dir+"copied.go", "package one\n")
	fixture.Write(t, root, dir+"later.go", "package one\n\nvar later int\n")
	c, err := course.Load(root)
	require.NoError(t, err)
	require.NoError(t, overwrite(c.Exercises()[0], map[string][]byte{"one.go": []byte(stub)}, []string{"copied.go", "gone.go", "one.go"}))
	require.Equal(t, stub, fixture.Read(t, root, tooltest.One))
	require.NoFileExists(t, dir+"copied.go")
	require.Equal(t, "package one\n\nvar later int\n", fixture.Read(t, root, dir+"later.go"))
}
