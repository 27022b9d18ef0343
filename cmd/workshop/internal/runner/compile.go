package runner

import (
	"context"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// A Build is one way in which the tests of an exercise are compiled, or the lab that follows them.
type Build struct {
	Exercise *course.Exercise
	Race     bool
	lab      bool // the director of the parts lab, instead of the tests
}

func compileTests(ctx context.Context, b Build) error {
	if root := b.Exercise.Path(); b.lab {
		return wholelab.Programs(filepath.Join(root, variant.Cache, "parts")).BuildDirector(ctx, nil, root)
	}
	return suite.Compile(ctx, b.Exercise, suite.Options{Race: b.Race})
}

// BuildsOf returns the builds that it takes to pass exercises on way, in the order in which they are needed.
func (rn *Runner) BuildsOf(way *route.Route, exercises []*course.Exercise) (builds []Build) {
	for _, e := range exercises {
		builds = append(builds, Build{Exercise: e})
		if rn.Detector.IsEnabled() {
			builds = append(builds, Build{Exercise: e, Race: true})
		}
		if way.HasLabStep(e) {
			builds = append(builds, Build{Exercise: e, lab: true})
		}
	}
	return builds
}
