package dockerlab

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// sources holds a digest of the learner's code for each exercise that the members were built from, by ID.
type sources map[string]string

// sources returns the learner's code that a build of c would depend on now.
func (b *builder) sources(c labproc.Code) sources {
	lab, err := b.course.Exercise(Exercise)
	if c != labproc.Mine || err != nil {
		return nil
	}

	all := sources{}
	for _, e := range slices.Concat(lab.RequiredParts(), lab.PartExercises(), []*course.Exercise{lab}) {
		all[e.ID] = digest(e)
	}
	return all
}

// digest identifies the learner's code for e, apart from tests. It returns "" if the code can't be read.
func digest(e *course.Exercise) string {
	files, err := e.Read(e.LearnerDir())
	if err != nil {
		return ""
	}

	h := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !strings.HasSuffix(name, "_test.go") {
			fmt.Fprintf(h, "%q %q\n", name, files[name])
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// Outdated returns a note with the command that rebuilds the members, if the learner has edited their code since
// they were built. Otherwise it returns "".
func (l *Lab) Outdated() string {
	s, err := l.files.loadState()
	if err != nil {
		return ""
	}

	var edited []string
	for _, e := range l.images.course.Exercises() {
		if built, ok := s.Sources[e.ID]; ok && built != digest(e) {
			edited = append(edited, e.Title)
		}
	}
	if len(edited) == 0 {
		return ""
	}
	return fmt.Sprintf("The containers run older code, without your edits to %s.\nA restart doesn't rebuild them, but this does:\n  %s",
		strings.Join(edited, ", "), l.advice.up())
}
