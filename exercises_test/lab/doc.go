// Package lab contains the integration tests for the failover lab. They run real
// containers through "go tool workshop lab", as a learner would. They require the
// integration build tag, a running Docker daemon, and the images built by "make images":
//
//	make test-docker
//
// The tests use their own project name and port, so they don't interfere with a running
// lab. They take at most four minutes and clean up after themselves.
//
// The package is a separate module so that programs that use the library don't depend on
// Docker.
package lab
