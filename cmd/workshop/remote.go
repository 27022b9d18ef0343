package main

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// courseURL is where the course is published.
const courseURL = "https://github.com/protocluster/workshop"

// courseRemote is the name that marks a remote as the source of updates.
const courseRemote = "course"

var (
	courseAddress = regexp.MustCompile(`(?i)\bgithub\.com[:/]protocluster/workshop(\.git)?/?$`)
	userInURL     = regexp.MustCompile(`^(\w+://)?[^/]*@`)
)

// A source is where an update comes from.
type source struct {
	remote string // the name of a remote, or a URL
	ref    string // "HEAD", or a branch such as "refs/heads/main"
}

// courseSource returns the first of these that exists: the remote named course, the branch that the learner
// follows, and the repository that the course came from. Git can't always tell a class's repository from the
// learner's own copy, so nothing may outrank the name: [source.correction] relies on it.
func (c clone) courseSource(ctx context.Context) source {
	list, _ := c.git(ctx, "remote")
	remotes := strings.Fields(list)
	followed, ok := c.followed(ctx)
	switch {
	case slices.Contains(remotes, courseRemote) && followed.remote != courseRemote:
		return source{remote: courseRemote, ref: "HEAD"}
	case ok:
		return followed
	}
	return source{remote: c.original(ctx, remotes), ref: "HEAD"}
}

// correction returns the commands that update from the published course, for a clone in which courseSource chose s.
func (s source) correction() []string {
	if s.remote == courseRemote {
		return []string{"go tool workshop update " + courseURL}
	}
	return []string{"git remote add " + courseRemote + " " + courseURL, "go tool workshop update"}
}

// followed returns the current branch's upstream, unless Git remembers that the learner has pushed to it.
func (c clone) followed(ctx context.Context) (s source, ok bool) {
	upstream, err := c.git(ctx, "rev-parse", "--symbolic-full-name", "@{upstream}")
	if err != nil {
		return source{}, false
	}
	if log, _ := c.git(ctx, "log", "--walk-reflogs", "--format=%gs", upstream, "--"); strings.Contains(log, "update by push") {
		return source{}, false
	}
	branch, _ := c.git(ctx, "symbolic-ref", "--short", "HEAD")
	s.remote, _ = c.git(ctx, "config", "branch."+branch+".remote")
	s.ref, _ = c.git(ctx, "config", "branch."+branch+".merge")
	return s, true
}

// original returns the remote that has the published course, or else the remote or URL that c was cloned from.
func (c clone) original(ctx context.Context, remotes []string) string {
	cloned := c.clonedFrom(ctx)
	found := cmp.Or(cloned, "origin")
	if courseAddress.MatchString(cloned) {
		found = courseURL // Git's record of an SSH address lacks the user name
	}
	for _, remote := range remotes {
		switch address := c.address(ctx, remote); {
		case courseAddress.MatchString(address):
			return remote
		case address == cloned:
			found = remote
		}
	}
	return found
}

// clonedFrom returns the address that c was cloned from, or "" if Git no longer has that record.
func (c clone) clonedFrom(ctx context.Context) string {
	const prefix = "clone: from "
	entry, _ := c.git(ctx, "log", "--walk-reflogs", "-1", "--format=%gs", "--grep-reflog=^"+prefix, "HEAD", "--")
	return strings.TrimPrefix(entry, prefix)
}

// address returns the URL of a remote without any user name or password, as Git records it for a clone.
func (c clone) address(ctx context.Context, remote string) string {
	url, err := c.git(ctx, "config", "remote."+remote+".url")
	if err != nil {
		url = remote
	}
	return userInURL.ReplaceAllString(url, "$1")
}

// describe names s for the learner.
func (c clone) describe(ctx context.Context, s source) string {
	text := c.address(ctx, s.remote)
	if !strings.ContainsAny(s.remote, ":@") && text != s.remote {
		text = fmt.Sprintf("%s (%s)", s.remote, text)
	}
	if branch, ok := strings.CutPrefix(s.ref, "refs/heads/"); ok {
		text += ", branch " + branch
	}
	return text
}
