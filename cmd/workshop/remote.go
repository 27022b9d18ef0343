package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// courseURL is where the course is published.
const courseURL = "https://github.com/protocluster/workshop"

var (
	courseAddress = regexp.MustCompile(`(?i)\bgithub\.com[:/]protocluster/workshop(\.git)?/?$`)
	userInURL     = regexp.MustCompile(`^(\w+://)?[^/]*@`)
)

// A source is where an update comes from.
type source struct {
	remote string // the name of a remote, or a URL
	ref    string // "HEAD", or a branch such as "refs/heads/main"
}

// courseSource returns the source of the course. That need not be the branch's upstream, which "git push -u"
// changes to the learner's own copy.
func (c clone) courseSource(ctx context.Context) source {
	branch, _ := c.git(ctx, "symbolic-ref", "--short", "HEAD")
	var tracked source // stays empty without an upstream, or if it is the learner's own
	if !c.pushedTo(ctx, "@{upstream}") {
		tracked.remote, _ = c.git(ctx, "config", "branch."+branch+".remote")
		tracked.ref, _ = c.git(ctx, "config", "branch."+branch+".merge")
	}
	remote := c.courseRemote(ctx, tracked.remote)
	if remote == tracked.remote && tracked.ref != "" {
		return tracked
	}
	return source{remote: remote, ref: "HEAD"}
}

// courseRemote returns the remote or URL that most likely has the course. The branch follows the remote tracked, which may be "".
func (c clone) courseRemote(ctx context.Context, tracked string) string {
	list, _ := c.git(ctx, "remote")
	remotes, cloned := strings.Fields(list), c.clonedFrom(ctx)
	for _, hasCourse := range []func(remote string) bool{
		func(remote string) bool { return remote == tracked && remote != "origin" }, // chosen on purpose, as for a class
		func(remote string) bool { return courseAddress.MatchString(c.address(ctx, remote)) },
		func(remote string) bool { return remote == "upstream" }, // the usual name in a fork
		func(remote string) bool { return c.address(ctx, remote) == cloned },
		func(remote string) bool { return remote == "origin" && !c.pushedTo(ctx, "--remotes=origin") },
	} {
		if i := slices.IndexFunc(remotes, hasCourse); i >= 0 {
			return remotes[i]
		}
	}
	switch {
	case courseAddress.MatchString(cloned):
		return courseURL
	case cloned != "":
		return cloned
	}
	return "origin"
}

// pushedTo reports whether the learner has pushed to one of the remote branches that revisions selects.
func (c clone) pushedTo(ctx context.Context, revisions string) bool {
	refs, _ := c.git(ctx, "rev-parse", "--symbolic-full-name", revisions)
	log, _ := c.git(ctx, append([]string{"log", "--walk-reflogs", "--format=%gs"}, strings.Fields(refs)...)...)
	return strings.Contains(log, "update by push")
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
