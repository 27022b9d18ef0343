package selfcheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/format"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/checksum"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

// texts checks that each exercise has all the required files and sections.
func (p *Prover) texts(context.Context) (Found, error) {
	var f Found
	for _, e := range p.Exercises {
		faults := append(listed(e), readme(e)...)
		if e.Written() {
			faults = append(faults, hints(e)...)
			faults = append(faults, solution(e)...)
			faults = append(faults, committed(e)...)
		}
		broken, err := checksum.Broken(e)
		if err != nil {
			return f, err
		}
		for _, b := range broken {
			faults = append(faults, b+" since the checksums were recorded; run \"go tool workshop author stubs\" to update them")
		}
		faults = append(faults, blamed(e)...)
		for _, fault := range faults {
			f.fault("%s: %s", e.ID, fault)
		}
	}
	f.Summary = fmt.Sprintf("README, hints, solution, stub and incorrect solutions of %s", plural(len(p.Exercises), "exercise"))
	return f, nil
}

// sections lists the headings that every exercise's README must have.
var sections = []string{"## Why", "## What to write", "## What the tests check", "## What this does not guarantee"}

func readme(e *course.Exercise) []string {
	file := e.LearnerDir() + "/README.md"
	text, err := os.ReadFile(e.Path(file))
	if err != nil {
		return []string{err.Error()}
	}
	var faults []string
	if title := fmt.Sprintf("# %s %s\n", e.ID, e.Title); !bytes.HasPrefix(text, []byte(title)) {
		faults = append(faults, fmt.Sprintf("%s does not start with %q", file, strings.TrimSpace(title)))
	}
	for _, s := range sections {
		if e.Written() && !bytes.Contains(text, []byte("\n"+s+"\n")) {
			faults = append(faults, fmt.Sprintf("%s has no heading %q", file, s))
		}
	}
	if !bytes.Contains(text, []byte(fmt.Sprintf("%d minutes", e.Minutes))) {
		faults = append(faults, fmt.Sprintf("%s does not mention its estimate of %d minutes", file, e.Minutes))
	}
	return append(faults, anchors(e, string(text))...)
}

var read = regexp.MustCompile(`\bRead:\s*"([^"]*)"`)

// anchors reports links from test failures to headings that are missing from the README.
func anchors(e *course.Exercise, text string) []string {
	var faults []string
	known := map[string]bool{"": true}
	for line := range strings.Lines(text) {
		if title := strings.TrimLeft(line, "#"); title != line {
			known[anchor(title)] = true
		}
	}
	for _, source := range sources(e) {
		for _, m := range read.FindAllStringSubmatch(source, -1) {
			if !known[m[1]] {
				faults = append(faults, fmt.Sprintf("a test failure links to #%s, but the README has no such heading", m[1]))
				known[m[1]] = true
			}
		}
	}
	return faults
}

var notInAnchors = regexp.MustCompile(`[^\p{L}\p{N}\s_-]`)

// anchor returns the URL fragment for a heading.
func anchor(title string) string {
	return strings.ReplaceAll(notInAnchors.ReplaceAllString(strings.ToLower(strings.TrimSpace(title)), ""), " ", "-")
}

func sources(e *course.Exercise) []string {
	names, err := e.GoFiles(e.TestDir())
	if err != nil {
		return nil
	}
	var all []string
	for _, name := range names {
		if text, err := os.ReadFile(e.Path(e.TestDir(), name)); err == nil {
			all = append(all, string(text))
		}
	}
	return all
}

var blames = regexp.MustCompile(`\bMisconception:\s*"([^"]*)"`)

// blamed reports misconceptions that a test names but that have no incorrect solution.
func blamed(e *course.Exercise) []string {
	folders, err := e.Misconceptions()
	if err != nil {
		return []string{err.Error()}
	}
	var faults []string
	for _, source := range sources(e) {
		for _, m := range blames.FindAllStringSubmatch(source, -1) {
			if m[1] != "" && !slices.Contains(folders, m[1]) {
				faults = append(faults, fmt.Sprintf("a test names the misconception %q, which has no incorrect solution", m[1]))
				folders = append(folders, m[1])
			}
		}
	}
	return faults
}

func hints(e *course.Exercise) []string {
	file := e.LearnerDir() + "/HINTS.md"
	text, err := os.ReadFile(e.Path(file))
	if err != nil {
		return []string{err.Error()}
	}
	for level := 1; level <= 3; level++ {
		if !bytes.Contains(text, fmt.Appendf(nil, "\n## %d. ", level)) {
			return []string{fmt.Sprintf("%s has no heading that starts with ## %d.", file, level)}
		}
	}
	return nil
}

const (
	leastCode = 3
	mostCode  = 60
)

// solution checks the length of the solution and the formatting of all solutions.
func solution(e *course.Exercise) []string {
	stubs, err := variant.Stubs(e)
	if err != nil {
		return []string{err.Error()}
	}
	lines := 0
	faults := unformatted(e, e.SolutionDir())
	for name := range stubs {
		text, err := os.ReadFile(e.Path(e.SolutionDir(), name))
		if err != nil {
			return []string{err.Error()}
		}
		lines += written(string(text))
	}
	for _, w := range e.Wrong {
		faults = append(faults, unformatted(e, e.WrongDir(w.Misconception))...)
	}
	rights, err := e.Rights()
	if err != nil {
		return []string{err.Error()}
	}
	for _, name := range rights {
		faults = append(faults, unformatted(e, e.RightDir(name))...)
	}
	if lines < leastCode || lines > mostCode {
		faults = append(faults, fmt.Sprintf("the solution has %d lines for the "+
			"learner to write, want %d to %d", lines, leastCode, mostCode))
	}
	return faults
}

// unformatted reports the Go files in dir that gofmt would change. No linter covers these
// directories.
func unformatted(e *course.Exercise, dir string) []string {
	names, err := e.GoFiles(dir)
	if err != nil {
		return []string{err.Error()}
	}
	var faults []string
	for _, name := range names {
		text, err := os.ReadFile(e.Path(dir, name))
		if err != nil {
			return []string{err.Error()}
		}
		if formatted, err := format.Source(text); err != nil || !bytes.Equal(formatted, text) {
			faults = append(faults, dir+"/"+name+" is not formatted; run gofmt -w")
		}
	}
	return faults
}

// written counts the lines of code between solution markers, excluding comments and
// imports.
func written(text string) int {
	count, inside := 0, false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		switch {
		case line == "//workshop:solution":
			inside = true
		case line == "//workshop:end":
			inside = false
		case inside && line != "" && !strings.HasPrefix(line, "//") && !strings.HasPrefix(line, `"`):
			count++
		}
	}
	return count
}

// committed checks that the committed stubs match those generated from the solution.
func committed(e *course.Exercise) []string {
	stubs, err := variant.Stubs(e)
	if err != nil {
		return []string{err.Error()}
	}
	var faults []string
	for name, want := range stubs {
		file := e.LearnerDir() + "/" + name
		got, err := os.ReadFile(e.Path(file))
		if errors.Is(err, os.ErrNotExist) || err == nil && !bytes.Equal(got, want) {
			faults = append(faults, file+" does not match the solution; run \"go tool workshop author stubs\" to regenerate it")
		} else if err != nil {
			faults = append(faults, err.Error())
		}
	}
	return faults
}
