// Package local defines the single-process actor workloads: tell, ask and spawn.
//
// The workloads are in tell.go, ask.go and spawn.go, and each contender has its own file.
// protocluster.go and protoactor.go use actor systems. The others are baselines that do
// only what the workload needs: channel.go uses a goroutine and a channel per actor,
// mailbox.go uses a goroutine and a mutex-protected slice, and pool.go serves such slices
// with a fixed pool of workers.
package local
