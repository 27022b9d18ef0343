// Package dockerlab runs a cluster in containers, injects faults, and checks whether the
// cluster's guarantees held. The containers are defined in docker-compose.yml.
//
// The package uses only the docker and docker compose commands, and touches only
// resources that carry its project's label. It stores its state, the action log and the
// last check's report under .workshop/lab. Every error is a single line that tells the
// learner what to do.
//
// A [Lab] is not safe for concurrent use, except for [Lab.Status], [Lab.Do] and
// [Lab.Report]. [Lab.Up] starts one process, the control server, and [Lab.Down] stops it.
// No goroutine outlives the call that started it. Every method returns when its context
// is done.
//
// Start reading at lab.go, up.go and fault.go. A Lab coordinates three parts: the files in
// store.go, the containers in project.go, and the images in image.go. The
// learner's output comes from scenario.go, check.go and timeline.go, and control.go
// implements the dashboard's buttons. Every suggested command comes from advice.go.
package dockerlab
