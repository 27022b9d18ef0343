//go:build unix

package dockerlab_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// withParts returns a fake lab whose exercise runs Kinds and Members, but not Wallet.
func withParts(t *testing.T) *fake {
	t.Helper()
	f := machine(t, composeFails)
	const rest = `"objective": "o", "minutes": 1, "tests": ["TestAll"]`
	fixture.Write(t, f.root, "chapters/chapter9/"+course.Contents, `{"id": "4", "title": "Four", "exercises": [
		{"id": "4.1", "dir": "01_kinds", "title": "Kinds", "level": "core", `+rest+`},
		{"id": "4.2", "dir": "02_members", "title": "Members", "level": "core", `+rest+`},
		{"id": "4.3", "dir": "03_wallet", "title": "Wallet", "level": "core", `+rest+`},
		{"id": "4.11", "dir": "11_lab", "title": "Lab", "level": "lab", "runs": ["4.1"], "parts": ["4.2"], `+rest+`}]}`)
	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/kinds.go", "package kinds\n")
	c, err := course.Load(f.root)
	require.NoError(t, err)
	f.Lab = dockerlab.Open(c, "test", t.Logf)
	f.sees(failover())
	return f
}

func TestOutdated_AfterAnEdit(t *testing.T) {
	f := withParts(t)
	o := dockerlab.Options{Code: labproc.Mine, Port: port(t), Users: 200}
	require.Error(t, f.Up(t.Context(), o), "the fake Compose always fails")
	assert.Empty(t, f.Outdated())

	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/kinds.go", "package kinds\n")
	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/README.md", "A note.\n")
	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/kinds_test.go", "package kinds\n")
	fixture.Write(t, f.root, "chapters/chapter9/03_wallet/wallet.go", "package wallet\n")
	assert.Empty(t, f.Outdated(), "none of these changes affects the members")

	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/kinds.go", "package kinds // edited\n")
	fixture.Write(t, f.root, "chapters/chapter9/02_members/new.go", "package members\n")
	assert.Contains(t, f.Outdated(), "older code, without your edits to Kinds, Members.")
	assert.Contains(t, f.Outdated(), fmt.Sprintf("go tool workshop lab up -code mine -users 200 -port %d -project test", o.Port))

	require.Error(t, f.Up(t.Context(), o))
	assert.Empty(t, f.Outdated(), "after a rebuild")
}

func TestOutdated_OnlyForTheLearnersCode(t *testing.T) {
	f := withParts(t)
	assert.Empty(t, f.Outdated(), "no lab is running")

	require.Error(t, f.Up(t.Context(), dockerlab.Options{Code: labproc.Library, Port: port(t)}))
	fixture.Write(t, f.root, "chapters/chapter9/01_kinds/kinds.go", "package kinds // edited\n")
	assert.Empty(t, f.Outdated())

	fixture.Write(t, f.root, dockerlab.Dir+"/test/state.json", `{"code": "mine"}`)
	assert.Empty(t, f.Outdated(), "an earlier release didn't record what it built")
}
