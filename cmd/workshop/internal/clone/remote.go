package clone

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// CourseURL is where the course is published.
const CourseURL = "https://github.com/protocluster/workshop"

// courseRemote is the name that marks a remote as the source of updates.
const courseRemote = "course"

var (
	courseAddress     = regexp.MustCompile(`(?i)\bgithub\.com[:/]protocluster/workshop(\.git)?/?$`)
	createdFromRemote = regexp.MustCompile(`branch: Created from (?:refs/remotes/)?[^/\s]+/(\S+)$`)
	userInURL         = regexp.MustCompile(`^(\w+://)?[^/]*@`)
)

// A Source is where an update comes from.
type Source struct {
	remote string // the name of a remote, or a URL
	ref    string // "HEAD", or a branch such as "refs/heads/main"
}

// DefaultBranchOf returns the default branch of a repository, which is given as a URL or the name of a remote.
func DefaultBranchOf(remote string) Source { return Source{remote: remote, ref: "HEAD"} }

// UsualSource returns where an update comes from if the learner names no repository.
func (c Clone) UsualSource(ctx context.Context) Source {
	return c.orDefaultBranch(ctx, c.courseSource(ctx))
}

// IsCourse reports whether s is in the repository where the course is published.
func (c Clone) IsCourse(ctx context.Context, s Source) bool {
	return courseAddress.MatchString(c.address(ctx, s.remote))
}

// A setup is what Git records about the remotes of a clone.
type setup struct {
	followed  Source // the current branch's upstream, or else clonedRef at origin
	own       bool   // the learner has pushed to followed, or it doesn't exist
	hasCourse bool   // there is a remote named course
	original  string // see [Clone.original]
	clonedRef string // see [Clone.clonedRef]
}

// source returns what the learner follows, or else what they cloned. Git can't always tell a class's repository
// from the learner's own copy, so the learner can decide by naming a remote course.
func (s setup) source() Source {
	switch {
	case s.hasCourse && (s.own || s.followed.remote != courseRemote):
		return Source{courseRemote, s.clonedRef}
	case s.own:
		return Source{s.original, s.clonedRef}
	}
	return s.followed
}

// courseSource returns the source of updates. Its branch may not exist; see [Clone.orDefaultBranch].
func (c Clone) courseSource(ctx context.Context) Source {
	list, _ := c.git(ctx, "remote")
	remotes := strings.Fields(list)
	s := setup{clonedRef: c.clonedRef(ctx), hasCourse: slices.Contains(remotes, courseRemote), original: c.original(ctx, remotes)}
	refs, err := c.git(ctx, "rev-parse", "--symbolic-full-name", "@{upstream}")
	if err == nil {
		branch, _ := c.git(ctx, "symbolic-ref", "--short", "HEAD")
		s.followed.remote, _ = c.git(ctx, "config", "branch."+branch+".remote")
		s.followed.ref, _ = c.git(ctx, "config", "branch."+branch+".merge")
	} else {
		s.followed = Source{"origin", s.clonedRef}
		refs, _ = c.git(ctx, "for-each-ref", "--format=%(refname)", "refs/remotes/origin")
	}
	log, _ := c.git(ctx, append([]string{"log", "--walk-reflogs", "--format=%gs"}, strings.Fields(refs)...)...)
	s.own = strings.Contains(log, "update by push") || !slices.Contains(remotes, s.followed.remote)
	return s.source()
}

// orDefaultBranch returns s, or its repository's default branch if the repository lacks the branch of s.
func (c Clone) orDefaultBranch(ctx context.Context, s Source) Source {
	if found, err := c.git(ctx, "ls-remote", "--", s.remote, s.ref); err == nil && found == "" {
		s.ref = "HEAD"
	}
	return s
}

// original returns the remote that has the published course, or else the remote or URL that c was cloned from.
func (c Clone) original(ctx context.Context, remotes []string) string {
	cloned := c.clonedFrom(ctx)
	found := cmp.Or(cloned, "origin")
	if courseAddress.MatchString(cloned) {
		found = CourseURL // Git's record of an SSH address lacks the user name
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
func (c Clone) clonedFrom(ctx context.Context) string {
	const prefix = "clone: from "
	entry, _ := c.git(ctx, "log", "--walk-reflogs", "-1", "--format=%gs", "--grep-reflog=^"+prefix, "HEAD", "--")
	return strings.TrimPrefix(entry, prefix)
}

// clonedRef returns the remote branch that the current one was created from, or else the branch that c was cloned with.
// It returns "HEAD" if that is the usual one, rather than that of a class, or is unknown.
func (c Clone) clonedRef(ctx context.Context) string {
	entry, _ := c.git(ctx, "log", "--walk-reflogs", "-1", "--format=%gd", "--grep-reflog=^clone: from ", "--branches", "--")
	branch, _, _ := strings.Cut(entry, "@{")
	history, _ := c.git(ctx, "log", "--walk-reflogs", "--format=%gs", "@{0}", "--")
	if m := createdFromRemote.FindStringSubmatch(history); m != nil {
		branch = m[1]
	}
	if branch == "" || branch == "main" {
		return "HEAD"
	}
	return "refs/heads/" + branch
}

// address returns the URL of a remote without any user name or password, as Git records it for a clone.
func (c Clone) address(ctx context.Context, remote string) string {
	url, err := c.git(ctx, "config", "remote."+remote+".url")
	if err != nil {
		url = remote
	}
	return userInURL.ReplaceAllString(url, "$1")
}

// Describe names s for the learner.
func (c Clone) Describe(ctx context.Context, s Source) string {
	text := c.address(ctx, s.remote)
	if !strings.ContainsAny(s.remote, ":@") && text != s.remote {
		text = fmt.Sprintf("%s (%s)", s.remote, text)
	}
	if branch, ok := strings.CutPrefix(s.ref, "refs/heads/"); ok {
		text += ", branch " + branch
	}
	return text
}
