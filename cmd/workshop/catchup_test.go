package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

func TestCatchUp_InstallsThePartsOfTheWalletLab(t *testing.T) {
	if testing.Short() {
		t.Skip("copies the exercises, which a learner may have changed")
	}
	l := &student{t: t, root: fixture.Workshop(t, nil, nil)}
	for _, dir := range []string{"chapters", "solutions", "exercises_test", "exercises_test/testdata/stubs"} {
		require.NoError(t, os.CopyFS(filepath.Join(l.root, dir, "chapter4"), os.DirFS(filepath.Join("../..", dir, "chapter4"))))
	}
	fixture.Write(t, l.root, course.Manifest, `{"chapters": ["chapter4"]}`)
	t.Chdir(l.root)
	c, err := course.Load(l.root)
	require.NoError(t, err)
	var parts []*course.Exercise
	for _, name := range []string{"lease", "wallet", "balance"} {
		e, err := c.Exercise(name)
		require.NoError(t, err)
		parts = append(parts, e)
	}
	for _, e := range parts {
		fixture.Write(t, l.root, e.MainFile(e.LearnerDir()), "package mine\n")
	}
	installed := func() []bool {
		return []bool{learner.HasSolution(parts[0]), learner.HasSolution(parts[1]), learner.HasSolution(parts[2])}
	}

	l.run(2, "", "catchup", "lease").Has("name wallet, balance, wallet-lab")
	l.run(0, "n\n", "catchup", "balance").Has("Replace your code for Lease and Wallet")
	assert.Equal(t, []bool{false, false, false}, installed())

	var pass progress.Record
	pass.Passed, err = progress.Fingerprint(parts[0])
	require.NoError(t, err)
	pass.Tests, err = progress.TestsFingerprint(parts[0])
	require.NoError(t, err)
	require.NoError(t, progress.Open(l.root).Update(parts[0].ID, func(r *progress.Record) { *r = pass }))
	fixture.Write(t, l.root, ".workshop/verdicts/4.16.json", "{}")
	l.run(0, "y\n", "catchup", "balance").Has("Installed the solution to Wallet.", "watch balance")
	assert.NoFileExists(t, ".workshop/verdicts/4.16.json")
	assert.Equal(t, []bool{false, true, false}, installed())
	l.run(0, "", "next").IsOn("4.17")

	l.run(0, "", "catchup", "-yes", "wallet-lab").Has("Installed the solution to Balance.", "lab wallet")
	l.run(0, "", "catchup", "wallet-lab").Has("nothing to install")
	assert.Equal(t, []bool{false, true, true}, installed())
	copies, err := filepath.Glob(progress.Dir + "/copies/4.16-*/wallet.go.txt")
	require.NoError(t, err)
	require.Len(t, copies, 1)
	assert.Equal(t, "package mine\n", fixture.Read(t, l.root, copies[0]))
}
