package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/trace"
)

func TestTrace_ComparesWithReference(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	t.Setenv("BROWSER", filepath.Join(l.root, "no-such-browser"))
	name := filepath.Join(".workshop", "traces", "9.1-TestDo_RejectsNegative.html")
	l.run(1, "", "test").Excludes("trace")
	l.run(0, "", "trace").Has(name, "Open this file in a browser.")
	page, err := trace.ReadFile(name)
	require.NoError(t, err)
	assert.Equal(t, "Do(1): not implemented yet", page.Events[0].Text)
	require.NotNil(t, page.Reference)
	assert.Equal(t, "Do(1)", page.Reference.Events[0].Text)
	assert.True(t, page.Failure != nil && page.Reference.Failure == nil, "only the learner's run should fail")

	manifest := filepath.Join("chapters", "chapter9", "exercises.json")
	data, err := os.ReadFile(manifest)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(manifest, bytes.Replace(data, []byte(`"id":`), []byte(`"puzzle": true, "id":`), 1), 0o600))
	for flag, compares := range map[string]bool{"-open=false": false, "-compare": true} {
		l.run(0, "", "trace", flag, "9.1")
		page, err = trace.ReadFile(name)
		require.NoError(t, err)
		assert.Equal(t, compares, page.Reference != nil, "a puzzle's trace with %s", flag)
	}

	l.solve()
	l.replace(one, "n < 0", "n < -5")
	l.run(1, "", "test").Has("trace:   "+name, "go tool workshop trace one")

	l.solve()
	l.run(1, "", "trace", "9.1").Has("no test of One failed", "-run")
	l.run(0, "", "trace", "-run", "rejects negative", "-compare=false", "9.1").Has(name)
}
