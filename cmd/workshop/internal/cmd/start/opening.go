package start

import "github.com/protocluster/workshop/cmd/workshop/internal/terminal"

// A moment is one line of the run that the workshop opens with.
type moment struct{ at, who, what, color string }

// opening retells the recording in slides/traces/failover.json.
func opening() []moment {
	return []moment{
		{"0.0s", "member 1", "starts the actor wallet/ada", terminal.Normal},
		{"0.0s", "client", "deposits 10, and gets the reply: balance 10", terminal.Normal},
		{"0.0s", "member 1", "is killed", terminal.Red},
		{"0.0s", "client", "deposits 5, and waits", terminal.Normal},
		{"1.0s", "member 0", "starts the actor wallet/ada, with its balance", terminal.Green},
		{"1.0s", "client", "gets the reply: balance 15", terminal.Green},
	}
}

// printOpening shows what the learner is going to build. It runs nothing, so it needs no build.
func printOpening(term *terminal.Terminal) {
	term.Printf("%s\n\n", term.Wrap("Welcome! This is a recorded run of a cluster. Its members are three processes, "+
		"and one of them hosts a wallet:", ""))
	for _, m := range opening() {
		term.Printf("  %s  %-8s  %s\n", term.Paint(terminal.Faint, m.at), m.who, term.Paint(m.color, m.what))
	}
	term.Printf("\n%s\n\n", term.Wrap("A process died, and its actor carried on in another. The client saw only a delay. "+
		"You'll build that takeover piece by piece. To see the run animated, open docs/failover.svg "+
		"in a browser. First, let's check your setup.", ""))
}
