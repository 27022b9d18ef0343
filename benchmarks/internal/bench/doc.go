// Package bench runs workloads. In each round, the contenders perform the same work one
// after another, so a change in the machine's speed affects all of them. Contenders are
// compared by their ratios within a round.
//
// workload.go defines workloads, run.go runs them, and result.go evaluates the samples.
package bench
