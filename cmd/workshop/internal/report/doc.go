// Package report decides what a test run means, and describes it for the terminal and for the book. It runs nothing and saves nothing.
//
// Start reading at verdict.go, where [Of] builds the [Verdict] that every command reads. print.go lays out a verdict as a page
// of ranked rows, page.go fits a page on a screen, and stored.go converts a verdict for the book.
// The scoreboard of From scratch is in the files whose names begin with stages.
package report
