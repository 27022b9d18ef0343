package docs

import (
	"flag"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "regenerate docs/reference/options.md")

func TestOptionsPage_IsCurrent(t *testing.T) {
	const file = "../../docs/reference/options.md"
	want, err := optionsPage(os.DirFS("../../pkg/protocluster"))
	require.NoError(t, err)
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
	}
	got, err := os.ReadFile(file)
	require.NoError(t, err)
	if string(got) != want {
		t.Error("docs/reference/options.md is out of date; run make generate")
	}
	for row := range strings.Lines(want) {
		if strings.Contains(row, "|  |") {
			t.Errorf("missing doc comment: %s", row)
		}
	}
}

func TestOptionsPage(t *testing.T) {
	const source = `package a

type Option func(*Config)

type Config struct {
	Size   int // in bytes; zero means 8
	hidden int
}

// WithSize sets [Config.Size].
//
// It is rarely needed. The default is 8.
func WithSize(n int) Option { return nil }

// Deprecated: Use WithSize.
func Size(n int) Option { return nil }

// New is not an option.
func New() int { return 0 }
`
	page, err := optionsPage(fstest.MapFS{"a/a.go": {Data: []byte(source)}, "internal/a/a.go": {Data: []byte(source)}})
	require.NoError(t, err)
	require.Equal(t, "\n## a\n\n| Name | Type | Effect and default |\n|---|---|---|\n"+
		"| `WithSize` | `Option` | WithSize sets `Config.Size`. The default is 8. |\n"+
		"| `Config.Size` | `int` | in bytes; zero means 8 |\n", strings.TrimPrefix(page, optionsIntro))
}
