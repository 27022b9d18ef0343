// Package story formats the failures of exercise tests as reports for learners. A report
// states what should hold, what happened, the steps that led to it, how to replay the
// test, and what to read.
//
//	func TestRegister_KeepsFirst(t *testing.T) {
//		s := story.Begin(t, "Registering a kind twice keeps the first registration.")
//		r := kinds.New()
//		s.Need(s.Did("Register(user)", r.Register(first)), …)
//		…
//		s.Fatal(story.Failure{Misconception: "last-one-wins", Happened: …, Got: …, Want: …, Lesson: …, Read: "duplicates"})
//	}
//
// A report has at most 25 lines. Its misconception names the directory of an incorrect
// solution that fails in the same way. [Story.Need] recognizes the error returned by a
// stub and reports it as unimplemented code, with no misconception.
//
// A report explains a result that only looks like the expected one, such as the same elements in another order.
// Check errors with [Story.Is], so that it can explain an error that isn't wrapped. If the trace is too long,
// the report prefers the steps about the first identity in the failure's Happened.
//
// Use [Begin] for code that does not depend on time. [Bubble] runs the test in a
// [testing/synctest] bubble, and [Seeds] does so once per seed, stopping at the first
// failure.
//
// [Model] compares the learner's code with a model of its contract, in random sequences of calls, and [Script] in
// one that the test writes out. [Contend] makes calls overlap, to check that they are atomic.
//
// The notes recorded by [Story.Note] form the test's trace. A digest of the trace is
// reported as the test attribute "trace", and must be the same whenever the seed is. The
// digest ignores the order of notes recorded at the same instant.
//
// A failing test that has notes also writes a page to .workshop/traces that draws them, with a lane
// for each participant. Notes such as "starts user/1", "paused" and "killed" become bars; see
// vocabulary. To choose how a note is drawn, use [Story.NoteAs] or [Story.DidAs]. [Story.Draw] adds an
// event to the page only.
//
// These environment variables control a run:
//
//   - WORKSHOP_SEED runs only the given seed.
//   - WORKSHOP_SEEDS sets the number of seeds, and WORKSHOP_FIRST sets the first one.
//   - WORKSHOP_TRACE prints the full trace of every test, and writes its page.
//   - WORKSHOP_STEPS prints each note immediately, in case the test crashes.
//   - WORKSHOP_LIMIT crashes a test that hangs; see package hang.
//   - WORKSHOP_WIDTH sets the terminal width.
//   - TESTKIT_TRACES sets the directory for pages, or is "off".
//
// [Story.Note], [Story.Draw] and [Story.Did] are safe for concurrent use. [Story.Need], [Story.Fatal]
// and [Story.Settle] can end the test, so they must be called from the test's goroutine.
package story
