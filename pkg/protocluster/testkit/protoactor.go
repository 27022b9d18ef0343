package testkit

import "time"

// This file provides Proto.Actor's API for probes. The functions return errors rather
// than failing a test. A zero timeout means the probe's Patience.

// TestProbe is an alias for [Probe].
type TestProbe = Probe

// NewTestProbe returns a probe that the test must spawn, with [Probe.Props] or
// [actor.PropsFromProducer]. Messages sent before then are queued until the probe starts.
func NewTestProbe() *Probe { return newProbe() }

// GetNextMessage waits for the next message.
func (p *Probe) GetNextMessage(timeout time.Duration) (any, error) {
	return next[any](p, nil, timeout)
}

// GetNextMessageOf waits for the next message, which must be a T.
func GetNextMessageOf[T any](p *Probe, timeout time.Duration) (T, error) {
	return next[T](p, nil, timeout)
}

// GetNextMessageWhere waits for the next message, which must be a T for which when
// returns true.
func GetNextMessageWhere[T any](p *Probe, when func(T) bool, timeout time.Duration) (T, error) {
	return next(p, when, timeout)
}

// FishForMessage discards messages until it finds a T for which when returns true.
func FishForMessage[T any](p *Probe, when func(T) bool, timeout time.Duration) (T, error) {
	return fish(p, when, timeout)
}

// FishForMessageOf discards messages until it finds a T.
func FishForMessageOf[T any](p *Probe, timeout time.Duration) (T, error) {
	return fish[T](p, nil, timeout)
}

// ExpectNoMessage returns an error if a message is queued or arrives within d. The
// message stays in the queue.
func (p *Probe) ExpectNoMessage(d time.Duration) error { return p.none(d) }
