package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/trace"
)

func TestTrace_ComparesWithReference(t *testing.T) {
	l := workshop(t)
	t.Setenv("BROWSER", filepath.Join(l.root, "no-such-browser"))
	name := filepath.Join(".workshop", "traces", "9.1-TestDo_RejectsNegative.html")
	l.run(1, "", "test").has("trace:   "+name, "go tool workshop trace 9.1")
	l.run(0, "", "trace").has(name, "Open this file in a browser.")
	page, err := trace.ReadFile(name)
	require.NoError(t, err)
	assert.Equal(t, "Do(1): not implemented yet", page.Events[0].Text)
	require.NotNil(t, page.Reference)
	assert.Equal(t, "Do(1)", page.Reference.Events[0].Text)
	assert.True(t, page.Failure != nil && page.Reference.Failure == nil, "only the learner's run should fail")

	l.solve()
	l.run(1, "", "trace", "9.1").has("no test of 9.1 failed", "-run")
	l.run(0, "", "trace", "-run", "Negative", "-compare=false", "9.1").has(name)
}
