package runner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/internal/verdict"
)

// Judge returns the verdict on r, which must not be recorded yet. See [report.History] for modified.
func (rn *Runner) Judge(r *suite.Result, modified string) *report.Verdict {
	at, _ := learner.StandingIn(r.Exercise) // hint and diff report the error
	return report.Of(rn.course, r, report.History{Modified: modified, Untouched: rn.isUntouched(r.Exercise), Standing: at})
}

func (rn *Runner) isUntouched(e *course.Exercise) bool {
	s, err := rn.tracker.LoadState(e)
	return err == nil && s == learner.Untouched
}

// Save saves v for the book.
func (rn *Runner) Save(v *report.Verdict) error {
	v.IsSaved = true
	stored, traces := v.Stored(rn.isUntouched(v.Exercise)) // a stage counts as started once a run of it is recorded
	for id, file := range traces {                         // first, because a new verdict makes the book load them
		if err := rn.CopyTrace(id, file); err != nil {
			return err
		}
	}
	return rn.StoreVerdict(v.Exercise.ID, stored, func() error {
		v.Print(rn.term)
		return nil
	})
}

// WarnUnsaved warns the learner that saving a verdict has failed, unless err is nil.
func (rn *Runner) WarnUnsaved(err error) {
	if err != nil {
		fmt.Fprintf(rn.term.Stderr, "The book won't show this result: %v\n", err)
	}
}

// StoreVerdict completes v with the time and with what write prints, and writes it.
func (rn *Runner) StoreVerdict(id string, v *verdict.Verdict, write func() error) error {
	defer rn.term.OfferKeys(nil)() // the book has no keys
	output, err := rn.term.Capture(write)
	if err != nil {
		return err
	}
	v.Time, v.Output = time.Now().UTC(), report.Plain(output)
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return atomicfile.Write(rn.savedFile(verdict.File(id)), text)
}

// RemoveVerdict removes e's verdict and its trace. A failure is only a warning.
func (rn *Runner) RemoveVerdict(e *course.Exercise) {
	err := errors.Join(removeIfPresent(rn.savedFile(verdict.File(e.ID))), removeIfPresent(rn.savedFile(verdict.TraceFile(e.ID))))
	if err != nil {
		fmt.Fprintf(rn.term.Stderr, "The book may still show an earlier result: %v\n", err)
	}
}

// savedFile returns the path of a file that package verdict names.
func (rn *Runner) savedFile(name string) string {
	return filepath.Join(rn.course.Root, progress.Dir, name)
}

// CopyTrace saves the trace in the file from under id. If there is no such file, it removes the trace that was saved before.
func (rn *Runner) CopyTrace(id, from string) error {
	file := rn.savedFile(verdict.TraceFile(id))
	if page, err := os.ReadFile(from); err == nil {
		return atomicfile.Write(file, page)
	}
	return removeIfPresent(file)
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
