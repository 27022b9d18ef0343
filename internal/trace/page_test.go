package trace_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/trace"
)

func TestSave_RoundTrips(t *testing.T) {
	t.Setenv(trace.DirVariable, "")
	const text = "</script><!-- {{.}}\n\u2028"
	dir, want := t.TempDir(), &trace.Trace{Title: text, Events: []trace.Event{{At: 1, Lane: text, Kind: trace.Message, Lost: true}}}
	file, err := want.Save(dir, "TestA/../b: c")
	require.NoError(t, err)
	assert.Equal(t, filepath.Join(dir, "TestA-..-b-c.html"), file)
	got, err := trace.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, want, got)
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.NotContains(t, string(page), "</script><!--")

	require.NoError(t, os.WriteFile(file, []byte("<p>"), 0o600))
	_, err = trace.ReadFile(file)
	assert.ErrorContains(t, err, "does not contain a trace")
}

func TestSave_FollowsEnvironment(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	for value, want := range map[string]string{dir: filepath.Join(dir, "a.html"), trace.Off: ""} {
		t.Setenv(trace.DirVariable, value)
		file, err := new(trace.Trace).Save(t.TempDir(), "a")
		require.NoError(t, err)
		assert.Equal(t, want, file)
	}
}

func TestWriteFile_IncludesTheViewer(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.html")
	require.NoError(t, new(trace.Trace).WriteFile(file))
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	parts, err := filepath.Glob("viewer/*.*s") // scripts and styles
	require.NoError(t, err)
	require.NotEmpty(t, parts)
	for _, part := range parts {
		text, err := os.ReadFile(part)
		require.NoError(t, err)
		assert.Equal(t, 1, bytes.Count(page, text), "copies of %s", part)
	}
}
