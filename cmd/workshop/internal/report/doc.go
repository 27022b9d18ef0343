// Package report describes the result of a test run, for the terminal and for the book. It runs nothing and saves nothing.
//
// Start reading at [PrintResult] in result.go. [Explanation] builds the same report as a verdict for the book, and [Shorten] fits
// a report on a screen. The scoreboard of From scratch is in stages.go and stages_screen.go.
package report
