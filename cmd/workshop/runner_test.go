package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

func TestRunner_RecordsNothingWithoutVerdict(t *testing.T) {
	variation(t)
	const (
		noVerdict = "no verdict on One, because this machine stalled"
		before    = `{"exercises": {"9.1": {"passed": "old"}}}`
	)
	l := workshop(t)
	l.replace(oneTests, "(t *testing.T) {", "(t *testing.T) {\n\tstory.Unjudged(t, \"this machine stalled\")")
	l.run(0, "", "author", "stubs", "-compatible", "9.1")
	fixture.Write(t, l.root, progress.Dir+"/progress.json", before)

	l.run(1, "", "test", "9.1").Has(noVerdict).Excludes("FAIL", "no longer passes")
	l.run(0, "", "report", "9.1").Has("unjudged", noVerdict)
	l.run(0, "q\n", "watch", "9.1").Has(noVerdict, "pressing Enter")
	p, err := progress.Open(l.root).Load()
	require.NoError(t, err)
	assert.Equal(t, progress.Record{Passed: "old"}, p.Exercises["9.1"])
}
