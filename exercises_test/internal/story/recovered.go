package story

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"slices"
	"strings"

	"github.com/protocluster/workshop/exercises_test/internal/hang"
)

// Logger returns a silent logger for an actor system that runs the learner's code. If the system recovers
// from a panic in that code and the test then fails, [Story.Fatal] reports the panic instead of its symptom.
// The planned errors are those that the test panics with, and that the learner's code may panic with again.
func (s *Story) Logger(planned ...error) *slog.Logger {
	return slog.New(panicHandler{s, planned, slog.DiscardHandler})
}

// WatchDefaultLogger is like [Story.Logger], for systems that the learner creates. What the learner's
// own code logs is still printed.
func (s *Story) WatchDefaultLogger() { s.t.Cleanup(s.replaceDefaultLogger()) }

// WatchDefaultLogger is like [Story.WatchDefaultLogger], for a play.
func (p *Play) WatchDefaultLogger() { p.Cleanup(p.story.replaceDefaultLogger()) }

func (s *Story) replaceDefaultLogger() (restore func()) {
	previous, output, flags := slog.Default(), log.Writer(), log.Flags()
	slog.SetDefault(slog.New(panicHandler{story: s, next: learnerHandler{previous.Handler()}}))
	log.SetOutput(output) // SetDefault redirects package log, which the previous handler writes to
	log.SetFlags(flags)
	return func() { slog.SetDefault(previous) }
}

// A learnerHandler is a [slog.Handler] that drops the records of any code but the learner's.
type learnerHandler struct{ slog.Handler }

func (h learnerHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return learnerHandler{h.Handler.WithAttrs(attrs)}
}

func (h learnerHandler) WithGroup(name string) slog.Handler {
	return learnerHandler{h.Handler.WithGroup(name)}
}

func (h learnerHandler) Handle(ctx context.Context, record slog.Record) error {
	if at := record.Source(); at == nil || !learnerFrame.MatchString(fmt.Sprintf("%s:%d", at.File, at.Line)) {
		return nil
	}
	return h.Handler.Handle(ctx, record)
}

// A panicHandler is a [slog.Handler] that tells a story about panics in the learner's code.
type panicHandler struct {
	story   *Story
	planned []error
	next    slog.Handler // receives all other records
}

func (h panicHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelError || h.next.Enabled(ctx, level)
}

func (h panicHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return panicHandler{h.story, h.planned, h.next.WithAttrs(attrs)}
}

func (h panicHandler) WithGroup(name string) slog.Handler {
	return panicHandler{h.story, h.planned, h.next.WithGroup(name)}
}

func (h panicHandler) Handle(ctx context.Context, record slog.Record) error {
	attrs := map[string]string{}
	for a := range record.Attrs {
		attrs[a.Key] = a.Value.String()
	}
	value, isPanic := attrs["panic"]
	planned := slices.ContainsFunc(h.planned, func(err error) bool { return strings.Contains(value, err.Error()) })
	if !isPanic || planned {
		return h.next.Handle(ctx, record)
	}
	stack, logged := attrs["stack"]
	if !logged { // as for a panic in Decide
		stack = loggingStack()
	}
	site := panicSite(stack)
	if site == "" {
		return h.next.Handle(ctx, record)
	}
	h.story.recovered.CompareAndSwap(nil, &Failure{Happened: fmt.Sprintf("Your code panicked at %s: %s.", site, value)})
	return nil
}

// loggingStack returns the stack of the goroutine that is logging a panic, or "" unless there is exactly one.
// The library calls a handler on another goroutine, while that one waits.
func loggingStack() string {
	stacks := slices.DeleteFunc(strings.Split(hang.Snapshot(), "\n\n"), func(stack string) bool {
		return !strings.Contains(stack, panicFrame) || !strings.Contains(stack, "\nlog/slog.")
	})
	if len(stacks) != 1 {
		return ""
	}
	return stacks[0]
}

// panicFrame separates the deferred calls in a stack from the code that panicked.
const panicFrame = "\npanic("

// panicSite returns the file and line at which the learner's code first panicked, itself or in a library,
// according to a goroutine's stack. It returns "" if only the test's code panicked.
func panicSite(stack string) string {
	for _, frames := range slices.Backward(strings.Split(stack, panicFrame)[1:]) {
		frames, _, _ = strings.Cut(frames, "\ncreated by ")
		frames, _, _ = strings.Cut(frames, "/exercises_test/")
		if frame := learnerFrame.FindStringSubmatch(frames); frame != nil {
			return frame[1]
		}
	}
	return ""
}
