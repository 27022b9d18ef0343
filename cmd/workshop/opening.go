package main

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// A moment is one line of the run that the workshop opens with.
type moment struct{ at, who, what, color string }

// opening retells the recording in slides/traces/failover.json.
func opening() []moment {
	return []moment{
		{"0.0s", "member 1", "starts the actor wallet/ada", normal},
		{"0.0s", "client", "deposits 10, and gets the reply: balance 10", normal},
		{"0.0s", "member 1", "is killed", red},
		{"0.0s", "client", "deposits 5, and waits", normal},
		{"1.0s", "member 0", "starts the actor wallet/ada, with its balance", green},
		{"1.0s", "client", "gets the reply: balance 15", green},
	}
}

// printOpening shows what the learner is going to build. It runs nothing, so it needs no build.
func printOpening(term *terminal) {
	term.printf("%s\n\n", term.wrap("Welcome! This is a recorded run of a cluster. Its members are three processes, "+
		"and one of them hosts a wallet:", ""))
	for _, m := range opening() {
		term.printf("  %s  %-8s  %s\n", term.paint(faint, m.at), m.who, term.paint(m.color, m.what))
	}
	term.printf("\n%s\n\n", term.wrap("A process died, and its actor carried on in another. The client saw only a delay. "+
		"You'll build that takeover piece by piece. To see the run animated, open docs/failover.svg "+
		"in a browser. First, let's check your setup.", ""))
}

// opensChapter reports whether e is the route's first exercise in its chapter.
func opensChapter(e *course.Exercise, route []*course.Exercise) bool {
	return slices.Index(e.Chapter().Filter(route), e) == 0
}
