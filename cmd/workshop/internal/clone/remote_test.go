package clone

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

// Each step changes the same clone, so it also shows which rule takes precedence.
func TestCourseSource(t *testing.T) {
	dir := t.TempDir()
	tooltest.Git(t, dir, "init", "-b", "main")
	tooltest.Git(t, dir, "commit", "--allow-empty", "-m", "Publish")
	check := func(remote, ref string, commands ...string) {
		t.Helper()
		for _, command := range commands {
			tooltest.Git(t, dir, strings.Fields(command)...)
		}
		assert.Equal(t, Source{remote, ref}, Clone(dir).courseSource(t.Context()), commands)
	}
	record := func(ref, event string) {
		tooltest.Git(t, dir, "update-ref", "-m", event, ref, tooltest.Git(t, dir, "commit-tree", "-m", event, "HEAD^{tree}"))
	}
	check("origin", "HEAD")
	record("HEAD", "clone: from github.com:protocluster/workshop.git")
	check(CourseURL, "HEAD")
	record("HEAD", "clone: from https://example.com/fork")
	check("https://example.com/fork", "HEAD")
	check("fork", "HEAD", "remote add fork https://ada:secret@example.com/fork")
	check("upstream", "HEAD", "remote add upstream git@github.com:protocluster/workshop.git")
	record("refs/remotes/class/spring", "fetch")
	check("class", "refs/heads/spring", "remote add class https://example.com/class", "branch -u class/spring")
	check("course", "HEAD", "remote rename fork course")
	check("course", "refs/heads/spring", "remote remove course", "remote rename class course")
	record("refs/remotes/course/spring", "update by push")
	check("course", "HEAD")
	check("upstream", "HEAD", "remote rename course mine")
	check("origin", "HEAD", "branch --unset-upstream", "remote add origin https://example.com/mirror")
	record("refs/remotes/origin/main", "update by push")
	check("upstream", "HEAD")
	check("upstream", "refs/heads/fall", "branch -m fall", "switch -c main")
	check("upstream", "refs/heads/spring", "switch spring")
	for ref, want := range map[string]string{"refs/heads/main": "refs/heads/main", "refs/heads/mine": "HEAD"} {
		assert.Equal(t, Source{dir, want}, Clone(dir).orDefaultBranch(t.Context(), Source{dir, ref}))
	}
}

func TestCourseSource_KeepsTheClonedBranch(t *testing.T) {
	class, dir := t.TempDir(), t.TempDir()
	tooltest.Git(t, class, "init", "-b", "main")
	tooltest.Git(t, class, "commit", "--allow-empty", "-m", "Publish")
	tooltest.Git(t, class, "branch", "spring")
	tooltest.Git(t, class, "clone", "-b", "spring", ".", dir)
	tooltest.Git(t, dir, "switch", "-c", "mine")
	assert.Equal(t, Source{"origin", "refs/heads/spring"}, Clone(dir).courseSource(t.Context()))
}

func TestSetup_EveryCase(t *testing.T) {
	class, named := Source{"class", "followed"}, Source{"course", "followed"}
	for s, want := range map[setup]Source{
		{followed: class}:                             class,
		{followed: class, own: true}:                  {"published", "cloned"},
		{followed: class, hasCourse: true}:            {"course", "cloned"},
		{followed: class, hasCourse: true, own: true}: {"course", "cloned"},
		{followed: named, hasCourse: true}:            named,
		{followed: named, hasCourse: true, own: true}: {"course", "cloned"},
	} {
		s.original = "published"
		s.clonedRef = "cloned"
		assert.Equal(t, want, s.source(), "%+v", s)
	}
}

func TestDescribe_OmitsPassword(t *testing.T) {
	const url = "https://ada:secret@example.com/class" //nolint:gosec // not a real password
	dir := t.TempDir()
	tooltest.Git(t, dir, "init")
	tooltest.Git(t, dir, "remote", "add", "class", url)
	assert.Equal(t, "https://example.com/class", Clone(dir).Describe(t.Context(), Source{url, "HEAD"}))
	assert.Equal(t, "class (https://example.com/class), branch a", Clone(dir).Describe(t.Context(), Source{"class", "refs/heads/a"}))
}
