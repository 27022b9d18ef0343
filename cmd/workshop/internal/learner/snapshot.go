package learner

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// A Snapshot holds the fingerprints of exercises at one moment. The watch command compares snapshots to detect that a file was
// saved.
type Snapshot map[*course.Exercise]string

// TakeSnapshot reads the files of exercises, and returns their fingerprints.
func TakeSnapshot(exercises []*course.Exercise) (Snapshot, error) {
	return progress.Fingerprints(exercises)
}

// ChangedSince returns those of exercises whose fingerprints differ from the ones in before.
func (s Snapshot) ChangedSince(before Snapshot, exercises []*course.Exercise) []*course.Exercise {
	return slices.DeleteFunc(slices.Clone(exercises), func(e *course.Exercise) bool { return s[e] == before[e] })
}
