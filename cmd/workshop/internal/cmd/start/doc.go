// Package start implements the start command, which checks the learner's setup, and the commands that build and start another
// program: book, slides, demo, verify and author. Start reading at start.go.
package start
