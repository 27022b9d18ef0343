package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

// An editor may create a file while the others are being backed up.
func TestRestoreStubs_RemovesOnlyBackedUpFiles(t *testing.T) {
	l := workshop(t)
	const dir = "chapters/chapter9/01_one/"
	stub := fixture.Read(t, l.root, one)
	fixture.Write(t, l.root, one, "package one\n")
	fixture.Write(t, l.root, dir+"copied.go", "package one\n")
	fixture.Write(t, l.root, dir+"later.go", "package one\n\nvar later int\n")
	c, err := course.Load(l.root)
	require.NoError(t, err)
	require.NoError(t, restoreStubs(c.Exercises()[0], []string{"copied.go", "gone.go", "one.go"}))
	require.Equal(t, stub, fixture.Read(t, l.root, one))
	require.NoFileExists(t, dir+"copied.go")
	require.Equal(t, "package one\n\nvar later int\n", fixture.Read(t, l.root, dir+"later.go"))
}
