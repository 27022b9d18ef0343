package code

import (
	"context"
	"flag"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/clone"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Update merges the latest version of the workshop into the learner's clone. It either
// succeeds or leaves the clone as it was.
func Update(ctx context.Context, a *cli.App, args []string) error {
	from, err := cli.ParseFlags("update", args, func(*flag.FlagSet) {})
	if err != nil {
		return err
	}
	if len(from) > 1 {
		return cli.Usagef("update takes at most one remote or URL, such as origin")
	}
	c := clone.Clone(a.Course.Root)
	if err := c.CheckReady(ctx); err != nil {
		return err
	}
	var s clone.Source
	if len(from) > 0 {
		s = clone.DefaultBranchOf(from[0])
	} else {
		s = c.UsualSource(ctx)
	}
	a.Term.Printf("Checking %s.\n", c.Describe(ctx, s))
	release, err := c.Download(ctx, s)
	if err != nil {
		return err
	}
	if release.IsInstalled() {
		a.Term.Println("The workshop is up to date with that repository.")
		if len(from) == 0 && !c.IsCourse(ctx, s) {
			a.Term.Printf("If that is your own copy, update from the course's repository:\n  go tool workshop update %s\n", clone.CourseURL)
		}
		return nil
	}
	kept, err := c.Install(ctx, release)
	if err != nil {
		return err
	}
	a.Term.Println("The workshop has been updated. Your solutions and progress were kept.")
	if len(kept) > 0 {
		a.Term.Printf("\nYou edited these files, so they were not updated:\n  %s\nTo see an exercise's new stub, run: "+
			"go tool workshop diff -stub EXERCISE\n", strings.Join(kept, "\n  "))
	}
	a.Term.Println()
	if updated, err := course.Load(a.Course.Root); err == nil { // otherwise the next command does it, with the new tool
		a.RefreshAgenda(updated)
	}
	a.Term.Println("To recheck your solutions and continue, run: go tool workshop")
	return nil
}
