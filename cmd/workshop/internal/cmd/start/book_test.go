package start

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli/clitest"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestBook_TranslatesArguments(t *testing.T) {
	tooltest.Workshop(t)
	t.Chdir("chapters")
	a := clitest.App(t)
	for args, want := range map[string][]string{
		"":                               {"-page", "chapters/chapter9/README.md"},
		"two -no-open -addr 127.0.0.1:0": {"-addr", "127.0.0.1:0", "-open=false", "-page", "chapters/chapter9/02_two/README.md"},
		"two -allow-host ide.example":    {"-allow-host", "ide.example", "-page", "chapters/chapter9/02_two/README.md"},
		"-o site":                        {"-o", filepath.Join(a.Dir, "site")},
	} {
		got, _, err := bookArguments(a, strings.Fields(args))
		require.NoError(t, err)
		assert.Equal(t, append([]string{"-root", a.Course.Root}, want...), got)
	}
}
