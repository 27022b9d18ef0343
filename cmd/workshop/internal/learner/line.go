package learner

import (
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// RecordLine saves the result of e's scene in the parts lab, for list and watch to show. The scene must have run the learner's
// code for e, or the stand-in if that is still the stub. A failure to save is only a warning.
func (tr *Tracker) RecordLine(e *course.Exercise, line labproc.Line) {
	code, err := progress.Fingerprint(e)
	if err == nil {
		err = tr.Store.Change(func(p *progress.Progress) {
			if p.Lines == nil {
				p.Lines = map[string]progress.Line{}
			}
			p.Lines[e.ID] = progress.Line{Outcome: string(line.Outcome), Summary: line.Summary, Code: code}
		})
	}
	if err != nil {
		fmt.Fprintln(tr.stderr, err)
	}
}

// Line returns e's line of the parts lab. It returns false unless the scene has been played since e last changed.
func (at *Position) Line(e *course.Exercise) (labproc.Line, bool) {
	saved, played := at.Lines[e.ID]
	if !played || saved.Code != at.Files[e] {
		return labproc.Line{}, false
	}
	return labproc.Line{Outcome: labproc.Outcome(saved.Outcome), Summary: saved.Summary}, true
}
