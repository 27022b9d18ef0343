package book

import (
	"io/fs"
	"path"
	"time"

	"github.com/protocluster/workshop/internal/verdict"
)

const progressDir = ".workshop"

// progress is what the workshop command has recorded about the learner.
type progress struct {
	Exercises map[string]struct {
		Passed  string
		Early   *struct{} // a pass that awaits its check for data races
		Failing []string
		RanLab  bool
	}
	files tree // rooted at progressDir
}

// readProgress treats a missing or damaged file as empty. The workshop command reports and repairs it.
func readProgress(clone fs.FS) *progress {
	dir, _ := fs.Sub(clone, progressDir) // It fails only for an invalid name.
	p := &progress{files: tree{fsys: dir}}
	_ = p.files.decode("progress.json", p)
	return p
}

// verdict returns the latest verdict on a lesson, or nil.
func (p *progress) verdict(l *lesson) *verdict.Verdict {
	var v verdict.Verdict
	err := p.files.decode(verdict.File(l.ID), &v)
	record := p.Exercises[l.ID]
	if wasReset := v.Passed && l.exercise != nil && record.Passed == "" && record.Early == nil; err != nil || wasReset {
		return nil
	}
	return &v
}

// underway is the state of a lesson in which nothing is wrong, but something is left to do.
const underway verdict.State = "in progress"

// state returns the state of a lesson's latest run. It is empty if the learner has not started the lesson.
func (p *progress) state(l *lesson) verdict.State {
	record := p.Exercises[l.ID]
	switch v := p.verdict(l); {
	case v != nil && v.Untouched, v == nil && record.Passed == "" && len(record.Failing) == 0:
		return ""
	case v != nil && len(v.Awaits) > 0:
		return underway
	case v != nil && !v.Passed, v == nil && len(record.Failing) > 0:
		return verdict.Failing
	case l.endsInLab() && !record.RanLab:
		return underway
	}
	return verdict.Passed
}

// running reports whether the tests with the given ID are running now, or [verdict.Watch] is.
func (p *progress) running(id string) bool {
	info := p.files.stat(verdict.RunningFile(id))
	return info != nil && time.Since(info.ModTime()) < 5*verdict.Heartbeat
}

// Panel returns the ID of the result that appears beside p, or "".
func (p *page) Panel() string {
	switch {
	case !p.Live:
		return ""
	case p.Lesson != nil:
		return p.Lesson.ID
	}
	for _, lab := range labs() {
		if path.Dir(p.Name) == path.Dir(lab.readme()) && path.Ext(p.Name) == ".md" {
			return lab.ID
		}
	}
	return ""
}

// editedSince reports whether one of the learner's files for a lesson was saved after v, which may be nil.
func (s *site) editedSince(l *lesson, v *verdict.Verdict) bool {
	if v == nil || l.code == "" {
		return false
	}
	for _, name := range s.files.list(path.Join("chapters", l.code)) {
		if info := s.files.stat(name); info != nil && isSource(name) && info.ModTime().After(v.Time) {
			return true
		}
	}
	return false
}
