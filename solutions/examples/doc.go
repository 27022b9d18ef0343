// Package examples runs the code that the lessons quote against the reference solutions. It is a single
// package, so that all the examples share one test binary. See "Code in a lesson" in chapters/AUTHORING.md.
package examples
