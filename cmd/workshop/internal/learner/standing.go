package learner

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/internal/verdict"
)

// A Standing is how far the learner has come in an exercise that has separate help for each of its steps. Those are the
// stages of From scratch, and the rounds of an exercise with a [course.Exercise.RoundsPage]. Any other exercise has no steps.
type Standing struct {
	Unit     string // "stage" or "round"
	Steps    int    // the number of stages or rounds
	Current  int    // the step whose hints to show; at most Steps
	Furthest int    // the first step that has never passed, or Steps+1

	Solution func(*course.Exercise) (map[string][]byte, error) // to the furthest step, keyed by file name
	ToRead   []string                                          // where to read that solution
}

// StandingIn returns the learner's standing in e, according to its saved verdict.
func StandingIn(e *course.Exercise) (Standing, error) {
	if e.Judged {
		return standingInStages(e), nil
	}
	edits, err := e.Rounds()
	if len(edits) == 0 {
		return Standing{Solution: variant.Reference}, err
	}
	v := SavedVerdict(e.Path(), e.ID)
	// Each round changes the same few functions, so a failure in an earlier round is usually due to the current one.
	s := Standing{Unit: "round", Steps: len(edits), Current: v.BestStages + 1, Furthest: v.BestStages + 1}
	if s.Finished() {
		s.Current = min(PassedRounds(&v)+1, s.Steps)
		s.Solution, s.ToRead = variant.Reference, []string{e.ReferenceDir()}
		return s, nil
	}
	s.Solution = func(e *course.Exercise) (map[string][]byte, error) { return variant.AfterRounds(e, edits[:s.Furthest]) }
	s.ToRead = []string{e.RoundsPage()}
	return s, nil
}

func standingInStages(e *course.Exercise) Standing {
	s := Standing{Unit: "stage", Steps: len(scratch.Stages), Current: failingStage(e.Path()), Furthest: furthestStage(e.Path())}
	dir, files := stageReference(e, s.Furthest)
	s.Solution = func(e *course.Exercise) (map[string][]byte, error) { return e.Read(dir) }
	for _, name := range files {
		s.ToRead = append(s.ToRead, path.Join(dir, name))
	}
	return s
}

// stageReference returns the directory of a solution that passes a stage of From scratch, and the files to read there. For any other
// result of [furthestStage], it returns the whole reference solution.
func stageReference(e *course.Exercise, stage int) (dir string, files []string) {
	switch stage {
	case 1, 2:
		return path.Join(e.ReferenceDir(), fmt.Sprint("stage", stage)), []string{"main.go"}
	case 3:
		return e.ReferenceDir(), []string{"lease.go", "wallet.go"}
	case 4: // the fence comes first, but the sweep can find a mistake anywhere
		return e.ReferenceDir(), []string{"wallet.go", "store.go", "lease.go"}
	}
	return e.ReferenceDir(), []string{"lease.go", "wallet.go", "store.go", "main.go"}
}

// Finished reports whether every step, if there are any, has passed at some time.
func (s Standing) Finished() bool { return s.Steps == 0 || s.Furthest > s.Steps }

// PassedRounds returns how many rounds pass in v, up to the first that doesn't.
func PassedRounds(v *verdict.Verdict) (passed int) {
	for _, t := range v.Tests {
		round := course.RoundOf(t.Name)
		if round > 0 && t.State != verdict.Passed {
			return round - 1
		}
		passed = max(passed, round)
	}
	return passed
}

// SavedVerdict returns the latest verdict of an exercise, or the zero verdict if none can be read.
func SavedVerdict(root, id string) verdict.Verdict {
	var v verdict.Verdict
	text, err := os.ReadFile(filepath.Join(root, progress.Dir, verdict.File(id)))
	if err != nil || json.Unmarshal(text, &v) != nil {
		return verdict.Verdict{}
	}
	return v
}

// EarlierRuns returns the scenario or trial that failed in the saved verdict of From scratch, or "", and the most stages that have passed.
func EarlierRuns(root string) (failed string, best int) {
	v := SavedVerdict(root, scratch.Exercise)
	if v.Passed {
		return "", len(scratch.Stages)
	}
	for _, s := range v.Scenarios {
		if s.State == verdict.Failing {
			if s.Trial == "" { // v0.11.0 saved neither that nor BestStages
				return s.Name, max(scratch.StageOf(s.Name)-1, 0)
			}
			return s.Trial, v.BestStages
		}
	}
	return "", v.BestStages
}

// furthestStage returns the first stage of From scratch that has never passed, or one more than the last.
func furthestStage(root string) int {
	_, best := EarlierRuns(root)
	return best + 1
}

// failingStage returns the stage that fails in the saved verdict of From scratch, or else the furthest one.
func failingStage(root string) int {
	failed, best := EarlierRuns(root)
	return cmp.Or(scratch.StageOf(failed), min(best+1, len(scratch.Stages)))
}
