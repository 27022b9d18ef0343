package start

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/labs"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/gobuild"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// check is the result of checking one prerequisite. If the prerequisite is missing, fix
// explains how to get it.
type check struct{ what, fix string }

// checks returns the prerequisite checks in the order they run. They build the current exercise, or everything if all is set.
func checks(a *cli.App, all bool) []func(context.Context, *cli.App) check {
	builds := buildsExercise
	if all {
		builds = buildsEverything
	}
	checks := []func(context.Context, *cli.App) check{hasGo, builds, findsRaces, canSaveProgress, opensPorts}
	at, err := a.Tracker.Position() // builds reports the error
	if err != nil || slices.ContainsFunc(at.Planned, (*course.Exercise).NeedsDocker) {
		checks = append(checks, hasDocker)
	}
	return checks
}

func hasGo(ctx context.Context, _ *cli.App) check {
	out, err := exec.CommandContext(ctx, "go", "env", "GOVERSION").Output()
	if err != nil {
		return check{"Go was not found in PATH", "Install Go 1.27 or later from https://go.dev/dl, then open a new terminal."}
	}
	return check{what: strings.TrimSpace(string(out)) + " is installed"}
}

// buildsExercise compiles the code of the current exercise. Its tests are compiled while the learner reads.
func buildsExercise(ctx context.Context, a *cli.App) check {
	e, err := a.Tracker.Current()
	if err != nil {
		return check{"Your exercise could not be found", err.Error()}
	}
	a.Term.Printf("      Compiling %s…\n", e.Title)
	build := gobuild.Command{Dir: a.Course.Root, Args: []string{"-o", os.DevNull, "./" + e.LearnerDir()}, Notifier: a.Term}
	err = build.Run(ctx)
	if failure, ok := errors.AsType[*gobuild.DownloadError](err); ok {
		return check{"The download of " + failure.Module + " failed",
			"Check your network connection and the GOPROXY setting, and run this command again."}
	}
	if err != nil {
		return check{e.Title + " failed to build", fmt.Sprintf(`To see why, run "go tool workshop test %s".`, e.Name())}
	}
	return check{what: e.Title + " builds"}
}

// buildsEverything downloads and compiles all that the learner's agenda needs, or else the whole course.
// One failure doesn't stop the other builds.
func buildsEverything(ctx context.Context, a *cli.App) check {
	at, err := a.Tracker.Position()
	if err != nil {
		return check{"Your exercises could not be found", err.Error()}
	}
	scope := ""
	if !at.Agenda.IsZero() {
		scope = fmt.Sprintf(" for the agenda %v", at.Agenda)
	}
	a.Term.Printf("      Compiling everything%s. This takes several minutes the first time…\n", scope)
	defer a.Term.EraseStatus()
	var failed []string
	var first error
	try := func(name string, build func() error) {
		a.Term.ShowStatus("      Preparing " + name)
		if err := build(); err != nil {
			failed, first = append(failed, name), cmp.Or(first, err)
		}
	}
	try("the dependencies", func() error { return a.RunProgram(ctx, "", "go", "mod", "download") })
	try("the book", func() error { return buildInSlides(ctx, a, "book") })
	if slices.ContainsFunc(at.Planned, needsGenerator) {
		try("the code generator", func() error { return runner.BuildGenerator(ctx, a.Term, a.Course.Root) })
	}
	for _, b := range a.Runner.BuildsOf(at.Way, at.Planned) {
		if !b.Race || a.Runner.Detector.Works() {
			try(b.Exercise.Title, func() error { return a.Runner.Compile(ctx, b) })
		}
	}
	if at.ReachesLab("wallet") {
		try("the wallet lab", func() error { return labs.PrepareWallet(ctx, a) })
	}
	if slices.ContainsFunc(at.Planned, func(e *course.Exercise) bool { return e.Scene != "" }) {
		try("the parts lab", func() error { return labs.PrepareParts(ctx, a) })
	}
	if first != nil {
		return check{"Failed to prepare " + terminal.Series(slices.Compact(failed), "and"),
			fmt.Sprintf("If a download failed, run this command again while you are online. The first error was: %v", first)}
	}
	return check{what: "Everything" + scope + " is downloaded and compiled, so you can work offline"}
}

func needsGenerator(e *course.Exercise) bool {
	files, _ := runner.ProtoFiles(e) // compiling the exercise reports an unreadable directory
	return len(files) > 0
}

func findsRaces(_ context.Context, a *cli.App) check {
	if !a.Runner.Detector.Works() {
		return check{"No C compiler was found that can build the race detector",
			"All exercises work without it. If you install gcc or clang, and unset CGO_ENABLED if it is 0, " +
				"solved exercises will be checked for data races."}
	}
	return check{what: "The race detector is available"}
}

// canSaveProgress checks that the progress directory is writable.
func canSaveProgress(_ context.Context, a *cli.App) check {
	dir := filepath.Join(a.Course.Root, progress.Dir)
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		var file *os.File
		if file, err = os.CreateTemp(dir, "check-*"); err == nil {
			_ = file.Close()
			err = os.Remove(file.Name())
		}
	}
	if err != nil {
		return check{"Your progress cannot be saved: " + err.Error(), "Move the workshop to a directory that you can write to."}
	}
	return check{what: "Your progress is saved in " + progress.Dir + ", on this machine only"}
}

func opensPorts(ctx context.Context, _ *cli.App) check {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return check{"Cannot listen on 127.0.0.1", "The lab needs local ports. Check whether a firewall is blocking them."}
	}
	_ = listener.Close()
	return check{what: "Local ports are available"}
}

func hasDocker(context.Context, *cli.App) check {
	if _, err := exec.LookPath("docker"); err != nil {
		return check{"Docker was not found", "Only the Docker lab in chapter 4 needs Docker. All exercises work without it."}
	}
	return check{what: "Docker is installed. It must be running for the Docker lab in chapter 4"}
}
