// Package testcmd implements the commands that run tests once: test, replay, trace, predict, price and report. Start reading at
// test.go, which is a typical command.
package testcmd
