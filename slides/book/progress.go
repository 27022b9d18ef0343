package book

import (
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"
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

// A verdict is the result of the latest run of a lesson's tests.
type verdict struct {
	Passed          bool
	Time            time.Time
	Summary, Output string
}

// readProgress treats a missing or damaged file as empty. The workshop command reports and repairs it.
func readProgress(clone fs.FS) *progress {
	dir, _ := fs.Sub(clone, progressDir) // It fails only for an invalid name.
	p := &progress{files: tree{fsys: dir}}
	_ = p.files.decode("progress.json", p)
	return p
}

func verdictFile(id string) string { return "verdicts/" + id + ".json" }
func traceFile(id string) string   { return "verdicts/" + id + ".html" }

// verdict returns the latest verdict on a lesson, or nil.
func (p *progress) verdict(id string) *verdict {
	var v verdict
	err := p.files.decode(verdictFile(id), &v)
	if wasReset := v.Passed && p.Exercises[id].Passed == ""; err != nil || wasReset {
		return nil
	}
	return &v
}

// state returns "passed" or "failing" according to a lesson's latest run, or "" if there is none.
func (p *progress) state(id string) string {
	record := p.Exercises[id]
	switch v := p.verdict(id); {
	case v != nil && !v.Passed, v == nil && len(record.Failing) > 0:
		return "failing"
	case record.Passed != "":
		return "passed"
	}
	return ""
}

// version returns a string that changes whenever a lesson's result does.
func (s *site) version(l *lesson, p *progress) string {
	parts := []any{p.state(l.ID), s.editedSince(l, p.verdict(l.ID))}
	for _, name := range []string{verdictFile(l.ID), traceFile(l.ID)} {
		if info := p.files.stat(name); info != nil {
			parts = append(parts, info.ModTime().UnixNano(), info.Size())
		}
	}
	return fmt.Sprint(parts)
}

// editedSince reports whether one of the learner's files for a lesson was saved after v, which may be nil.
func (s *site) editedSince(l *lesson, v *verdict) bool {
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

// A result is what appears beside a lesson.
type result struct {
	Lesson   *lesson
	Root     string // the URL of the site, relative to the lesson
	State    string
	Verdict  *verdict
	Edited   bool // the code was saved after the verdict
	HasTrace bool
	Pairs    []pair // empty until the lesson has passed
}

// A pair is the learner's and the reference's version of a file. One of them may be empty.
type pair struct {
	Name             string
	Yours, Reference template.HTML
}

func (s *site) result(l *lesson, p *progress) result {
	r := result{Lesson: l, State: p.state(l.ID), Verdict: p.verdict(l.ID), HasTrace: p.files.isFile(traceFile(l.ID))}
	r.Root = strings.Repeat("../", strings.Count(l.readme(), "/"))
	r.Edited = s.editedSince(l, r.Verdict)
	if r.State != "passed" || l.code == "" {
		return r
	}
	yours := s.sources(path.Join("chapters", l.code))
	reference := s.reference(l)
	both := maps.Clone(yours)
	maps.Copy(both, reference)
	for i, base := range slices.Sorted(maps.Keys(both)) {
		side := func(name, prefix string) template.HTML {
			if code, err := listing(s.files, name, fmt.Sprintf("%s%d-", prefix, i)); err == nil {
				return code
			}
			return ""
		}
		r.Pairs = append(r.Pairs, pair{Name: base, Yours: side(yours[base], "yours"), Reference: side(reference[base], "reference")})
	}
	return r
}

// reference returns the sources of a lesson's reference solution. A stage of a project has its own,
// which gives away no later stage, unless it is the last.
func (s *site) reference(l *lesson) map[string]string {
	if own := path.Join("solutions", l.text); s.files.isDir(own) {
		return s.sources(own)
	}
	return s.sources(path.Join("solutions", l.code))
}

// sources returns the names of the handwritten source files in dir, without tests, keyed by base name.
func (s *site) sources(dir string) map[string]string {
	names := map[string]string{}
	for _, name := range s.files.list(dir) {
		if isSource(name) && !strings.HasSuffix(name, "_test.go") {
			names[path.Base(name)] = name
		}
	}
	return names
}

// isSource reports whether name is a handwritten source file or test.
func isSource(name string) bool {
	return path.Ext(name) == ".proto" || path.Ext(name) == ".go" && !strings.HasSuffix(name, ".pb.go")
}
