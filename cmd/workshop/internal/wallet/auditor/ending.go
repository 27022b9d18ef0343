package main

import (
	"fmt"
	"path"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
)

// learnerFrame matches a place in an exercise, in a stack trace.
var learnerFrame = regexp.MustCompile(`chapters/chapter4/0?(\d+)_\w+/[^/]+\.go:\d+`)

// explainEnd returns a [*fatal] if the learner's code ended the named member, and otherwise a plain error.
func explainEnd(name string, end labproc.End) error {
	var tasks []wallet.Task
	if frame := learnerFrame.FindStringSubmatch(end.Place); frame != nil {
		tasks = []wallet.Task{{Exercise: "4." + frame[1]}}
	}

	switch end.Cause {
	case labproc.Hung:
		return &fatal{
			Harm: wallet.Hangs, Summary: "hangs at " + path.Base(end.Place), Tasks: tasks,
			Detail: fmt.Sprintf("%s on %s. It is at %s.", end.Report, name, end.Place),
		}
	case labproc.Crashed:
		return &fatal{Harm: wallet.Crashes, Summary: "panics at " + path.Base(end.Place), Tasks: tasks, Detail: end.DescribeCrash(name)}
	case labproc.FailedOutside:
		return fmt.Errorf("%s failed outside your code with %.200q", name, end.Report)
	case labproc.Signaled:
		return fmt.Errorf("something other than the lab ended %s (%s)", name, end.Status)
	case labproc.Exited:
	}
	return &fatal{
		Harm: wallet.Crashes, Summary: "exits", Tasks: loggedBy(end.LastLine),
		Detail: fmt.Sprintf("%s exited, and its last output was %.200q. Look for os.Exit or log.Fatal in your code.", name, end.LastLine),
	}
}

// loggedBy returns the exercise that wrote a line with package log, or nil if that is unknown.
func loggedBy(line string) []wallet.Task {
	file, _, _ := strings.Cut(line, ":")
	return map[string][]wallet.Task{
		"placement.go": {{Exercise: wallet.PlacementExercise}},
		"lease.go":     {{Exercise: wallet.LeaseExercise}},
		"wallet.go":    {{Exercise: wallet.WalletExercise}},
		"balance.go":   {{Exercise: wallet.MemberExercise}},
	}[file]
}

// A fatal is a finding that ends a scenario.
type fatal wallet.Finding

func (f *fatal) Error() string { return f.Detail }
