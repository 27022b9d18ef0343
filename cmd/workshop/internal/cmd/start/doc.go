// Package start implements the start command, which checks the learner's setup, and the commands that build and start another
// program: book, slides and demo. Start reading at start.go.
package start
