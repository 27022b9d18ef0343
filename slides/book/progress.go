package book

import (
	"fmt"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/verdict"
)

const progressDir = ".workshop"

// progress is what the workshop command has recorded about the learner.
type progress struct {
	Exercises map[string]struct {
		Passed  string
		Failing []string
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
func (p *progress) verdict(id string) *verdict.Verdict {
	var v verdict.Verdict
	err := p.files.decode(verdict.File(id), &v)
	if wasReset := v.Passed && p.Exercises[id].Passed == "" && id != verdict.WalletLab; err != nil || wasReset {
		return nil
	}
	return &v
}

// state returns the state of a lesson's latest run. It is empty if the learner has not started the lesson.
func (p *progress) state(id string) verdict.State {
	record := p.Exercises[id]
	switch v := p.verdict(id); {
	case v != nil && v.Untouched:
		return ""
	case v != nil && !v.Passed, v == nil && len(record.Failing) > 0:
		return verdict.Failing
	case v != nil, record.Passed != "":
		return verdict.Passed
	}
	return ""
}

// running reports whether a lesson's tests are running now.
func (p *progress) running(id string) bool {
	info := p.files.stat(verdict.RunningFile(id))
	return info != nil && time.Since(info.ModTime()) < 5*verdict.Heartbeat
}

// walletLab returns a lesson that stands for all the pages of the wallet lab.
func walletLab() *lesson { return &lesson{ID: verdict.WalletLab, text: "chapter4/walletlab"} }

// Panel returns the ID of the result that appears beside p, or "".
func (p *page) Panel() string {
	switch lab := walletLab(); {
	case !p.Live:
	case p.Lesson != nil:
		return p.Lesson.ID
	case path.Dir(p.Name) == path.Dir(lab.readme()) && path.Ext(p.Name) == ".md":
		return lab.ID
	}
	return ""
}

// version returns a string that changes whenever a lesson's result does.
func (s *site) version(l *lesson, p *progress) string {
	parts := []any{p.state(l.ID), s.editedSince(l, p.verdict(l.ID))}
	for _, name := range []string{verdict.File(l.ID), verdict.TraceFile(l.ID)} {
		if info := p.files.stat(name); info != nil {
			parts = append(parts, info.ModTime().UnixNano(), info.Size())
		}
	}
	return fmt.Sprint(parts)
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

// A result is what appears beside a lesson. Its exported fields and methods are for the templates.
type result struct {
	Lesson      *lesson
	State       verdict.State
	Verdict     *verdict.Verdict
	Edited      bool         // the code was saved after the verdict
	Comparisons []comparison // empty until the lesson has passed

	progress *progress
}

func (s *site) result(l *lesson, p *progress) result {
	r := result{Lesson: l, State: p.state(l.ID), Verdict: p.verdict(l.ID), progress: p}
	r.Edited = s.editedSince(l, r.Verdict)
	if r.State == verdict.Passed && l.code != "" {
		r.Comparisons = s.comparisons(l)
	}
	return r
}

// Heading names the state.
func (r result) Heading() string {
	switch {
	case r.State == verdict.Passed:
		return "✓ Passed"
	case r.State == verdict.Failing:
		return "✗ Not passing yet"
	case r.Verdict != nil:
		return "Not started"
	}
	return "Not run yet"
}

// Command returns the command that produces a verdict.
func (r result) Command() string {
	if r.Lesson.ID == verdict.WalletLab {
		return "go tool workshop lab wallet"
	}
	return "go tool workshop watch " + r.Lesson.Name
}

// Trace returns the URL of a saved trace, relative to the lesson's page, or "" if there is no such trace.
func (r result) Trace(id string) string {
	if !r.progress.files.isFile(verdict.TraceFile(id)) {
		return ""
	}
	return strings.Repeat("../", strings.Count(r.Lesson.readme(), "/")) + "_book/trace.html?lesson=" + url.QueryEscape(id)
}
