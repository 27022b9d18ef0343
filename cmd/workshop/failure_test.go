package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/trace"
)

func TestSeenFailure_OutlastsALuckyPass(t *testing.T) {
	l, e := atWholeCluster(t)
	rn := quietRunner(t, l)
	finish := func(r *suite.Result) string {
		tested, err := takeFingerprints(e)
		require.NoError(t, err)
		rn.recordAttempt(r, suite.Options{}, true, tested)
		require.NoError(t, rn.writeVerdict(r, true))
		return savedVerdict(l.root, e.ID).Output
	}
	failed := resultInRound(e, 5)
	page := rn.savedFile(filepath.Join("traces", "failure.html"))
	require.NoError(t, os.MkdirAll(filepath.Dir(page), 0o750))
	require.NoError(t, (&trace.Trace{Seed: 3, Failure: &trace.Failure{}, Reference: &trace.Trace{Seed: 3}}).WriteFile(page))
	failed.First().TraceFile = page
	assert.NotContains(t, finish(failed), "still counts")

	// This copy of the course can't run its tests, so only the saved trace can be opened.
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").has(words(failed.First().Name), "failure.html")
	saved, err := trace.ReadFile(page)
	require.NoError(t, err)
	assert.Nil(t, saved.Reference, "an earlier trace command added it")
	assert.Regexp(t, `(?s)failure still counts.*workshop trace whole-cluster`, finish(passingResult(e)))
	l.run(0, "", "trace", "-compare=false", "-open=false", "whole-cluster").has("failure.html")

	l.replace(e.LearnerDir()+"/whole.go", "// Add your code here.", "_ = r")
	assert.NotContains(t, finish(passingResult(e)), "still counts")
	assert.Nil(t, rn.seenFailure(e))
}
