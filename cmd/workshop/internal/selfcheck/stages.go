package selfcheck

import (
	"context"
	"io/fs"
	"os"
	"path"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// unfinished checks the alternative solutions that take a project only as far as one of its stages.
func (p *Checker) unfinished(ctx context.Context, f *Result) error {
	for _, e := range p.written() {
		earlier, _ := e.Stages()
		dirs, err := unfinishedDirs(e)
		if err != nil {
			return err
		}
		for i, dir := range dirs {
			if !p.Sample.hasIndex(i) {
				continue
			}
			plan := new(variant.Plan)
			if err := plan.Use(e, dir); err != nil {
				return err
			}
			results, err := p.run(ctx, plan, append(earlier, e), suite.Options{Race: p.Race})
			if err != nil {
				return err
			}
			for _, r := range results {
				if !r.Solved() {
					f.problem("%s: alternative solution %s fails %s: %s", e.ID, dir, r.Exercise.ID, describeFailure(r))
				}
			}
		}
	}
	return nil
}

// unfinishedDirs returns the directories of the projects that must pass e and the stages before it, but no later one.
// A stage without Before needs no new code, so they include the solution to the previous stage.
func unfinishedDirs(e *course.Exercise) ([]string, error) {
	if !e.IsStage() || e.Separate {
		return nil, nil
	}
	dirs, err := fs.Glob(os.DirFS(e.Path()), path.Join(path.Dir(e.AlternativeDir("")), e.Dir, "*"))
	if earlier, _ := e.Stages(); e.Before == "" && len(earlier) > 0 {
		dirs = append(dirs, earlier[len(earlier)-1].ReferenceDir())
	}
	return dirs, err
}
