package labs

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/cmd/workshop/route"
)

// partsOptions holds the command line of "lab parts".
type partsOptions struct {
	wholelab.Options

	code    labproc.Code
	without wholelab.Part   // or ""
	lines   []wholelab.Part // in the order of the course
}

// A partsRun is one run of "lab parts".
type partsRun struct {
	partsOptions

	exercises map[wholelab.Part]*course.Exercise
	own       wholelab.Cast // who plays each part in its own scene
	elsewhere wholelab.Cast // who plays it in the other scenes, which is always code that has passed its tests

	uncompiled map[wholelab.Part]string // the compiler's output, for the scenes that can't be played
}

// partLines holds the line of each scene that has been played.
type partLines map[wholelab.Part]labproc.Line

// labParts runs the parts lab, and prints a line for each scene. In a terminal, a run of parts that work together ends with
// the live cluster.
func labParts(ctx context.Context, a *cli.App, args []string) error {
	o, err := parsePartsOptions(args)
	if err != nil {
		return err
	}
	run, err := castParts(ctx, a, o)
	if err != nil {
		return err
	}
	director, err := buildParts(ctx, a, run)
	if err != nil {
		return err
	}

	screen := partsScreen{term: a.Term, partsRun: run}
	lines, err := playScenes(ctx, a, director, screen)
	run.record(a.Tracker, lines)
	if err != nil {
		return err
	}

	if a.Term.IsInteractive && run.reachesEnding(lines) {
		return offerLive(ctx, a, director, screen)
	}
	return screen.conclude(lines)
}

// playScenes plays the scenes on a Consul of their own. After an error, it returns the lines so far.
func playScenes(ctx context.Context, a *cli.App, director wholelab.Programs, screen partsScreen) (partLines, error) {
	running, err := startJudge(ctx, a, director.Start, screen.Options)
	if err != nil {
		return nil, err
	}
	defer running.Close()

	screen.printSetup(running.Server)
	return screen.follow(ctx, running.Next)
}

// record saves the lines that say something about the learner's code, and a run that has played all of them.
func (r *partsRun) record(tracker *learner.Tracker, lines partLines) {
	if r.code != labproc.Mine {
		return
	}
	for _, part := range r.lines {
		isAboutLearner := part != r.without && r.own[part] != wholelab.Reference
		if line, played := lines[part]; played && line.Outcome != labproc.Unjudged && isAboutLearner {
			tracker.RecordLine(r.exercises[part], line)
		}
	}
	if r.without == "" && len(lines) >= len(wholelab.Parts) {
		tracker.RecordLabRun("parts")
	}
}

func parsePartsOptions(args []string) (partsOptions, error) {
	o := partsOptions{code: labproc.Mine,
		Images: labproc.ConsulImages()}
	names, err := cli.ParseFlags("lab parts", args, func(f *flag.FlagSet) {
		codeFlag(f, &o.code)
		consulFlag(f, &o.Consul)
		f.Func("without", "let the naive stand-in play one `part`: "+terminal.Series(wholelab.Parts, "or"),
			cli.OneOf(&o.without, wholelab.Parts))
	})
	if err != nil {
		return o, err
	}

	if o.lines, err = selectNamed("part", wholelab.Parts, names); err != nil {
		return o, err
	}
	if o.without != "" && !slices.Contains(o.lines, o.without) {
		return o, cli.Usagef("-without %s changes only that part's own line; run %q", o.without, o.command(o.without))
	}
	return o, nil
}

func (o partsOptions) playsAll() bool { return len(o.lines) == len(wholelab.Parts) }

// command returns the command that plays one line with the same flags, or all lines if line is "".
func (o partsOptions) command(line wholelab.Part) string {
	command := "go tool workshop lab parts"
	if line != "" {
		command += " " + string(line)
	}
	command += repeatFlags(o.code, o.Consul)
	if o.without != "" && (line == "" || line == o.without) {
		command += " -without " + string(o.without)
	}
	return command
}

// castParts decides who plays each part.
func castParts(ctx context.Context, a *cli.App, o partsOptions) (*partsRun, error) {
	if o.code == labproc.Mine {
		if err := a.Runner.Recheck(ctx); err != nil {
			return nil, err
		}
	}

	p, err := a.Tracker.Progress()
	if err != nil {
		return nil, err
	}
	way := learner.NewPosition(a.Course, p, nil).Way

	run := &partsRun{partsOptions: o, exercises: map[wholelab.Part]*course.Exercise{}, own: wholelab.Cast{}, elsewhere: wholelab.Cast{}}
	var written []*course.Exercise
	for _, part := range wholelab.Parts {
		e, err := a.Course.Exercise(string(part))
		if err != nil {
			return nil, err
		}
		run.exercises[part] = e
		run.own[part], err = o.player(part, e, way)
		if err != nil {
			return nil, err
		}
		if run.own[part] == wholelab.Yours {
			written = append(written, e)
		}
	}

	// The parts run together only once all have passed, so test any that the learner may just have finished.
	untested := a.Tracker.NotPassed(written)
	hasStandIn := slices.Contains(slices.Collect(maps.Values(run.own)), wholelab.StandIn)
	if o.playsAll() && !hasStandIn && len(untested) > 0 {
		if _, err := a.Runner.Grade(ctx, untested, "Testing "+terminal.Series(course.Titles(untested), "and")+"…"); err != nil {
			return nil, err
		}
	}

	for part, e := range run.exercises {
		run.elsewhere[part] = wholelab.Reference
		if run.own[part] == wholelab.Yours && a.Tracker.HasPassed(e) {
			run.elsewhere[part] = wholelab.Yours
		}
	}
	return run, nil
}

// player returns the code that plays a part in its own scene. A stand-in holds the place of code that the learner has yet to write,
// so it doesn't play a part that their route bypasses.
func (o partsOptions) player(part wholelab.Part, e *course.Exercise, way *route.Route) (wholelab.Player, error) {
	if part == o.without {
		return wholelab.StandIn, nil
	}
	if o.code == labproc.Solutions {
		return wholelab.Reference, nil
	}

	isStub, err := learner.IsStub(e, progress.Unmodified)
	switch {
	case err != nil:
		return wholelab.StandIn, err
	case !isStub:
		return wholelab.Yours, nil
	case way.Bypasses(e):
		return wholelab.Reference, nil
	}
	return wholelab.StandIn, nil
}

// cast returns the players of a scene.
func (r *partsRun) cast(scene wholelab.Part) wholelab.Cast {
	cast := maps.Clone(r.elsewhere)
	if scene != wholelab.Request {
		cast[scene] = r.own[scene]
	}
	return cast
}

// runsTogether reports whether every scene has the same players.
func (r *partsRun) runsTogether() bool { return maps.Equal(r.own, r.elsewhere) }

// hasEnding reports whether the run follows a request and offers the live cluster, unless a scene fails.
func (r *partsRun) hasEnding() bool { return r.playsAll() && r.runsTogether() }

// reachesEnding reports whether the run has an ending, and none of the lines withholds it. An unjudged line doesn't.
func (r *partsRun) reachesEnding(lines partLines) bool {
	hasFailed := func(line labproc.Line) bool { return line.Outcome == labproc.Failed }
	return r.hasEnding() && !slices.ContainsFunc(slices.Collect(maps.Values(lines)), hasFailed)
}

// buildParts compiles the director, and a member for each scene. It adds the scenes that compile to run.PartScenes,
// and the others to run.uncompiled.
func buildParts(ctx context.Context, a *cli.App, run *partsRun) (director wholelab.Programs, err error) {
	a.Term.ShowStatus(compiling)
	defer a.Term.EraseStatus()
	root := a.Course.Root
	director = wholelab.Programs(filepath.Join(root, variant.Cache, "parts"))
	if err := director.BuildDirector(ctx, a.Term, root); err != nil {
		return "", err
	}

	scenes := slices.Clone(run.lines)
	if run.hasEnding() {
		scenes = append(scenes, wholelab.Request)
	}
	run.PartScenes = []wholelab.PartScene{}
	run.uncompiled = map[wholelab.Part]string{}
	built := map[string]wholelab.Programs{} // by overlay, because scenes often have the same players
	for _, scene := range scenes {
		plan, err := run.cast(scene).Plan(a.Course)
		if err != nil {
			return "", err
		}
		overlay, err := plan.Write(root)
		if err != nil {
			return "", err
		}

		if built[overlay] == "" {
			member := wholelab.Programs(filepath.Join(string(director), run.memberDir(scene)))
			err := member.BuildParts(ctx, a.Term, root, overlay)
			if failure, ok := errors.AsType[*labproc.BuildError](err); ok && run.own[scene] == wholelab.Yours {
				run.uncompiled[scene] = failure.Output
				continue
			} else if err != nil {
				return "", err
			}
			built[overlay] = member
		}
		run.PartScenes = append(run.PartScenes, wholelab.PartScene{Part: scene, Programs: built[overlay]})
	}
	return director, nil
}

// memberDir names the directory of a scene's program after the one player that hasn't passed its tests, if any. So two labs
// can run at once, and the directories stay few.
func (r *partsRun) memberDir(scene wholelab.Part) string {
	if r.own[scene] == r.elsewhere[scene] {
		return string(r.code)
	}
	return fmt.Sprint(scene, "-", r.own[scene])
}

// PrepareParts compiles all scenes of the parts lab, with the learner's code as it is now.
func PrepareParts(ctx context.Context, a *cli.App) error {
	run, err := castParts(ctx, a, partsOptions{code: labproc.Mine, lines: wholelab.Parts})
	if err != nil {
		return err
	}
	_, err = buildParts(ctx, a, run)
	return err
}
