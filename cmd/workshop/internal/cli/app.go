package cli

import (
	"context"
	"os"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/runner"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// An App holds the parts that the commands use. No part refers back to it.
type App struct {
	Dir     string // the working directory
	Course  *course.Course
	Term    *terminal.Terminal
	Tracker *learner.Tracker
	Runner  *runner.Runner
	Room    *room.Reporter

	// RunCommand runs another command, whose name is args[0]. It is nil until the program's main package sets it.
	RunCommand func(ctx context.Context, args []string) error
}

// NewApp returns an App for the workshop that the working directory is in.
func NewApp(ctx context.Context, term *terminal.Terminal) (*App, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	root, err := course.Find(dir)
	if err != nil {
		return nil, err
	}
	c, err := course.Load(root)
	if err != nil {
		return nil, err
	}
	detector := runner.NewDetector(ctx)
	a := &App{Dir: dir, Course: c, Term: term, Room: room.NewReporter(root, room.NewClient(nil))}
	a.Tracker = learner.NewTracker(c, progress.Open(root), term.Stderr, detector.Works)
	a.Runner = runner.New(c, a.Tracker, term, a.Room, detector)
	return a, nil
}
