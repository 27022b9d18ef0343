// Package guide implements the commands next and list, which show the learner where they are and what to do next. Other commands
// end with the same guidance. Start reading at next.go.
package guide
