package labproc

// Code selects whose code the members of a lab run.
type Code string

// The available implementations.
const (
	Library   Code = "library"   // the library's lookup, which guarantees a single activation; only the Docker lab offers it
	Solutions Code = "solutions" // the reference solutions to chapter 4
	Mine      Code = "mine"      // the learner's solutions to chapter 4
)
