// Package code implements the commands that help with the learner's code or change it: hint, diff, reset, catchup, generate and
// update. Whatever replaces the learner's code saves a copy first; see backup.go.
package code
