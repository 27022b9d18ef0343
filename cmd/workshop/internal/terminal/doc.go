// Package terminal writes text for the learner and reads the learner's answers. It also works when either is redirected.
//
// Start reading at terminal.go. The status line is in status.go, and the functions that only measure or format text are in
// wrap.go and text.go.
package terminal
