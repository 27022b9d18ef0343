package main

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.ForgetServers()
	m.Run()
}

func TestRun_RefusesAndChangesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("main.go", []byte("mine"), 0o600))
	for _, row := range []struct{ module, dir, want string }{
		{"my shop", "new", "is not a module path"},
		{"https://example.com/shop", "new", "is not a module path"},
		{"../shop", "new", "is not a module path"},
		{"example.com/4shop", "new", `"4shop" cannot name a service`},
		{"example.com", "new", "cannot name a service"},
		{"time", "new", "as in example.com/time"},
		{"shop", "-force", "unexpected flag"},
		{"example.com/shop", "", "not empty; name a directory after the module, as in: example.com/shop shop"},
		{"shop", ".", "refusing to overwrite main.go"},
	} {
		assert.ErrorContains(t, run(t.Context(), row.module, row.dir, io.Discard), row.want)
	}
	entries, err := os.ReadDir(".")
	require.NoError(t, err)
	assert.Len(t, entries, 1)
}

func TestRender_Names(t *testing.T) {
	p, err := newProject(t.Context(), "example.com/Box-Office/v2")
	require.NoError(t, err)
	files, err := p.render()
	require.NoError(t, err)
	assert.Contains(t, string(files["boxofficepb/cart.proto"]), `go_package = "example.com/Box-Office/v2/boxofficepb"`)
	assert.Contains(t, string(files["main.go"]), `service.Main("box-office"`)
}

func TestTutorial_ShowsTheGeneratedFiles(t *testing.T) {
	tutorial, err := os.ReadFile("../../docs/tutorial.md")
	require.NoError(t, err)
	files, err := (&project{Module: "example.com/shop", Name: "shop", Package: "shop"}).render()
	require.NoError(t, err)
	for _, name := range []string{"main.go", "cart.go"} {
		_, code, _ := strings.Cut(string(files[name]), "package main\n")
		assert.Contains(t, string(tutorial), code, name)
	}
}
