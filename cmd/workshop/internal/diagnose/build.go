package diagnose

import (
	"fmt"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

var (
	position  = regexp.MustCompile(`^(?:vet: )?(.+?\.(?:go|proto)):(\d+)(?::\d+)?: (.*)$`)
	noPackage = regexp.MustCompile(`(?:no required module provides|cannot find module providing|^)\s*package (\S+?)(?:;| is not in std|$)`)
	undefined = regexp.MustCompile(`undefined: (\w+\.\w+)|(\S+ undefined)|undefined \(type (\S+) has no field or method (\w+)`)
)

// message is a compiler error.
type message struct {
	file string // slash-separated
	line string
	text string
}

// build explains a build failure.
func build(r *suite.Result) *Diagnosis {
	e := r.Exercise
	var mine, tests []message
	for _, line := range r.Build {
		m, ok := parse(line)
		switch {
		case !ok:
		case strings.Contains(m.file, e.TestDir()+"/"):
			tests = append(tests, m)
		default:
			mine = append(mine, m)
		}
	}
	text := strings.Join(r.Build, "\n")
	if v := providedCode(r, mine); v != nil {
		return v
	}
	if names, err := e.GoFiles(e.LearnerDir()); err == nil && len(names) == 0 && len(mine) == 0 {
		return &Diagnosis{Kind: Deleted, Message: fmt.Sprintf(
			"%s has no Go files. Run \"go tool workshop reset %s\" to restore the stub.", e.LearnerDir(), e.Name())}
	}
	if v := stray(e); v != nil {
		return v
	}
	if m := noPackage.FindStringSubmatch(text); m != nil && !strings.HasSuffix(m[1], e.LearnerDir()) {
		return &Diagnosis{Kind: Compile, Where: locations(mine), Message: fmt.Sprintf(
			"Your code imports %s, which was not found. Check the import path. Every module that the exercises need "+
				"is already in go.mod.", m[1])}
	}
	switch {
	case len(mine) > 0:
		return &Diagnosis{Kind: Compile, Where: locations(mine), Message: compiles(e, mine)}
	case len(tests) > 0:
		return signature(e, tests[0])
	}
	return &Diagnosis{Kind: Compile, Where: r.Build, Message: "Your code does not compile."}
}

// providedCode diagnoses problems outside the learner's code: missing tests, or a shared
// package that does not compile.
func providedCode(r *suite.Result, mine []message) *Diagnosis {
	e := r.Exercise
	if names, err := e.GoFiles(e.TestDir()); err == nil && len(names) == 0 && !e.Judged {
		return &Diagnosis{Kind: Untested, Message: fmt.Sprintf(
			"The tests in %[1]s are missing. Run \"git checkout %[1]s\" to restore them.", e.TestDir())}
	}
	for _, m := range mine {
		for _, dir := range []string{"pkg/", "chapters/todo/", "exercises_test/internal/"} {
			if strings.HasPrefix(m.file, dir) {
				return &Diagnosis{Kind: Untested, Where: locations([]message{m}), Message: fmt.Sprintf(
					"The exercise depends on %[1]s, which does not compile. Run \"git checkout %[1]s\" to restore it.", m.file)}
			}
		}
	}
	return nil
}

// compiles summarizes the compiler errors in the learner's code, pointing to the first
// one.
func compiles(e *course.Exercise, mine []message) string {
	first := mine[0]
	if strings.HasSuffix(first.text, `/chapters/todo" imported and not used`) {
		return fmt.Sprintf("Delete line %s of %s. Only the stub needed that import.", first.line, path.Base(first.file))
	}
	if len(mine) > 1 && strings.Contains(mine[1].text, "other declaration of") && mine[0].file != mine[1].file {
		return fmt.Sprintf("%s and %s declare the same name. Go compiles all .go files in a directory together.",
			path.Base(first.file), path.Base(mine[1].file))
	}
	if name, ok := strings.CutPrefix(first.text, "undefined: "); ok {
		if strings.HasSuffix(name, "Edition2026") { // the lessons of v0.6.0 to v0.16.0 taught it
			return fmt.Sprintf("In line %s of %s, replace Edition2026.Durable with Durable, which now has the same defaults.",
				first.line, path.Base(first.file))
		}
		if from := imported(e, name); from != "" {
			return fmt.Sprintf("%s does not compile: line %s uses %s, which is undefined. If you mean the package, add import %q.",
				path.Base(first.file), first.line, name, from)
		}
	}
	rest := ""
	if n := len(mine) - 1; n > 0 {
		rest = fmt.Sprintf(" first (the compiler reported %d more)", n)
	}
	return fmt.Sprintf("%s does not compile. See line %s%s.", path.Base(first.file), first.line, rest)
}

// imported returns the path from which the solution imports a package with the given
// name, or "" if it imports none.
func imported(e *course.Exercise, name string) string {
	files, err := e.GoFiles(e.SolutionDir())
	if err != nil {
		return ""
	}
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), e.Path(e.SolutionDir(), file), nil, parser.ImportsOnly)
		if err != nil {
			continue
		}
		for _, spec := range parsed.Imports {
			if from := strings.Trim(spec.Path.Value, `"`); spec.Name == nil && path.Base(from) == name {
				return from
			}
		}
	}
	return ""
}

// signature explains a mismatch between the tests and the learner's declarations.
func signature(e *course.Exercise, m message) *Diagnosis {
	if found := undefined.FindStringSubmatch(m.text); found != nil {
		what := strings.TrimSuffix(strings.Join(found[1:3], ""), " undefined")
		return &Diagnosis{Kind: Signature, Where: []string{m.text}, Message: fmt.Sprintf(
			"The tests use %s, which your code no longer declares. Keep the names from the stub. Run \"go tool workshop "+
				"diff -stub %s\" to compare.", what, e.Name())}
	}
	return &Diagnosis{Kind: Signature, Where: []string{m.text}, Message: fmt.Sprintf(
		"Your code no longer matches the tests. Keep the parameters and results from the stub. Run \"go tool workshop "+
			"diff -stub %s\" to compare.", e.Name())}
}

// stray looks for a file with the wrong package clause in the learner's directory. It
// skips labs, whose code is provided and whose package name may differ from the directory
// name.
func stray(e *course.Exercise) *Diagnosis {
	names, err := e.GoFiles(e.LearnerDir())
	if err != nil || !e.HasCode() {
		return nil
	}
	for _, name := range names {
		built, _ := gobuild.Default.MatchFile(e.Path(e.LearnerDir()), name)
		file, err := parser.ParseFile(token.NewFileSet(), e.Path(e.LearnerDir(), name), nil, parser.PackageClauseOnly)
		if err != nil || !built {
			continue
		}
		pkg := file.Name.Name
		if strings.HasSuffix(name, "_test.go") {
			pkg = strings.TrimSuffix(pkg, "_test") // external test packages are allowed
		}
		if pkg != e.Package() {
			return &Diagnosis{Kind: Stray, Message: fmt.Sprintf(
				"%s/%s declares package %s, but files in that directory must be in package %s. Change the package "+
					"clause or remove the file.",
				e.LearnerDir(), name, file.Name.Name, e.Package())}
		}
	}
	return nil
}

func parse(line string) (message, bool) {
	m := position.FindStringSubmatch(line)
	if m == nil {
		return message{}, false
	}
	return message{file: strings.ReplaceAll(m[1], `\`, "/"), line: m[2], text: m[3]}, true
}

// locations formats messages with their whole paths, which an editor can open.
func locations(messages []message) []string {
	var where []string
	for _, m := range messages {
		where = append(where, fmt.Sprintf("%s:%s: %s", m.file, m.line, m.text))
	}
	return where
}
