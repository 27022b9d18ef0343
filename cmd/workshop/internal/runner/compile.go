package runner

import (
	"context"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

// A Build is one way in which the tests of an exercise are compiled.
type Build struct {
	Exercise *course.Exercise
	race     bool
}

func compileTests(ctx context.Context, b Build) error {
	return suite.Compile(ctx, b.Exercise, suite.Options{Race: b.race})
}

// BuildsOf returns the builds that it takes to pass exercises, in the order in which they are needed.
func (rn *Runner) BuildsOf(exercises []*course.Exercise) (builds []Build) {
	for _, e := range exercises {
		builds = append(builds, Build{Exercise: e})
		if rn.HasRaceDetector() {
			builds = append(builds, Build{Exercise: e, race: true})
		}
	}
	return builds
}
