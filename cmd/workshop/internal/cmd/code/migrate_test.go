package code

import (
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

const (
	importsState = "package one\n\nimport \"" + statePackage + "\"\n\n"
	oldCode      = importsState + "var _ = state.Edition2026.Durable()\n"
	newCode      = importsState + "var _ = state.Durable()\n"
)

func TestWithoutEdition(t *testing.T) {
	importsAs := func(name string) string { return "package one\nimport " + name + " `" + statePackage + "`\n" }
	tests := []struct{ name, text string }{ // the text between « and » is cut
		{"two calls", importsState + "var a, b = state.«Edition2026.»Durable(s, t),   state.«Edition2026.»Durable(s, t)"},
		{"a function value", importsState + "var f = state.«Edition2026.»Durable\n"},
		{"an alias", importsAs("st") + "var a, b = st.«Edition2026.»Durable(), state.Edition2026.Durable()\n"},
		{"a dot import", importsAs(".") + "var a = «Edition2026.»Durable()\n"},
		{"a byte order mark and CRLF", "\ufeff" + strings.ReplaceAll(importsState+"var a = state.«Edition2026.»Durable()\n", "\n", "\r\n")},
		{"a line break", importsState + "var a = state.«Edition2026.» // é\n\tDurable()\n"},
		{"a space", importsState + "var a = state.«Edition2026 . »Durable()\n"},
		{"a line directive", importsState + "//line other.go:90\nvar a = state.«Edition2026.»Durable()\n"},
		{"a comment and a string", importsState + "// state.Edition2026.Durable\nvar a = \"state.Edition2026.Durable\"\n"},
		{"another package", "package one\nimport \"example.com/state\"\nvar a = state.Edition2026.Durable()\n"},
		{"a syntax error", oldCode + "func unfinished("},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := strings.NewReplacer("«", "", "»", "").Replace(test.text)
			want := regexp.MustCompile(`«.*?»`).ReplaceAllString(test.text, "")
			assert.Equal(t, want, string(withoutEdition([]byte(text))))
		})
	}
}

func TestMigratedFiles_SkipsWhatIsNotTheLearnersCode(t *testing.T) {
	want := []string{"box/added/more.go", "box/box.go", "box/box_test.go"}
	skipped := []string{"box/.#box.go", "box/_old/box.go", "box/box.go.txt", "box/box.pb.go", "box/testdata/box.go", "own/go.mod", "own/main.go"}
	dir := fstest.MapFS{"box/new.go": {Data: []byte(newCode)}, "box/link.go": {Data: []byte("box.go"), Mode: fs.ModeSymlink}}
	for _, name := range slices.Concat(want, skipped) {
		dir[name] = &fstest.MapFile{Data: []byte(oldCode)}
	}
	assert.Equal(t, want, slices.Sorted(maps.Keys(migratedFiles(dir))))
}
