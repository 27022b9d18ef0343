package book

import (
	"html/template"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/linediff"
)

const (
	maxCompared = 5000 // lines in both versions of a file
	maxUnfolded = 200  // rows in all of a lesson's comparisons
)

// A comparison is the learner's and the reference's version of a file. A missing one counts as empty.
type comparison struct {
	Name   string
	Blocks []block // nil if the file is too large
}

// A block is a run of lines that are either the same in both versions or different.
type block struct {
	Differs          bool
	Yours, Reference []numberedLine
}

type numberedLine struct {
	Number int
	Code   template.HTML
}

// comparisons compares the learner's files for a lesson with the reference solution.
func (s *site) comparisons(l *lesson) (all []comparison) {
	yours, reference := s.sources(path.Join("chapters", l.code)), s.reference(l)
	both := maps.Clone(yours)
	maps.Copy(both, reference)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		left, _ := s.files.text(yours[name])
		right, _ := s.files.text(reference[name])
		all = append(all, compare(name, left, right))
	}
	return all
}

// FoldsComparisons reports whether the comparisons are so long that each should wait for a click.
func (r result) FoldsComparisons() bool {
	rows := 0
	for _, c := range r.Comparisons {
		for _, b := range c.Blocks {
			rows += max(len(b.Yours), len(b.Reference))
		}
	}
	return rows > maxUnfolded
}

func compare(name, yours, reference string) comparison {
	c := comparison{Name: name}
	if both := yours + reference; len(both) > maxListing || strings.Count(both, "\n") > maxCompared {
		return c
	}
	language := strings.TrimPrefix(path.Ext(name), ".")
	left, right := highlight(language, yours), highlight(language, reference)
	for _, pair := range linediff.Pairs(linediff.IgnoreInstructions(linediff.Lines(yours, reference))) {
		if len(c.Blocks) == 0 || c.Blocks[len(c.Blocks)-1].Differs != pair.Changed {
			c.Blocks = append(c.Blocks, block{Differs: pair.Changed})
		}
		b := &c.Blocks[len(c.Blocks)-1]
		if pair.InLeft {
			b.Yours = append(b.Yours, numberedLine{pair.LeftAt, trusted(left[pair.LeftAt-1])})
		}
		if pair.InRight {
			b.Reference = append(b.Reference, numberedLine{pair.RightAt, trusted(right[pair.RightAt-1])})
		}
	}
	return c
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
