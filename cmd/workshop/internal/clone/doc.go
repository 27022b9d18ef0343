// Package clone runs Git in the learner's clone, to update the workshop without losing the learner's work.
//
// Start reading at clone.go. The choice of the repository to update from is in remote.go.
package clone
