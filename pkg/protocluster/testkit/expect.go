package testkit

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
)

const (
	defaultTimeout = time.Second
	maxHistory     = 20
	maxMessageLen  = 200

	noTest = "testkit: Expect, FishFor and ExpectNothing require a probe created by NewProbe; with other probes, use " +
		"GetNextMessageOf, FishForMessage and ExpectNoMessage"
)

// Expect returns the next message. It fails the test if the message is not a T, or if
// none arrives within [Probe.Patience]. The probe must have been created by [NewProbe].
func Expect[T any](p *Probe) T {
	t := p.test()
	t.Helper()
	message, err := next[T](p, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	return message
}

// FishFor discards messages until it finds a T for which when returns true, and returns
// that message. A nil when matches any T. FishFor fails the test if the whole search
// takes longer than [Probe.Patience]. The probe must have been created by [NewProbe].
func FishFor[T any](p *Probe, when func(T) bool) T {
	t := p.test()
	t.Helper()
	message, err := fish(p, when, 0)
	if err != nil {
		t.Fatal(err)
	}
	return message
}

// ExpectNothing fails the test if a message is queued or arrives within d. Zero means
// [Probe.Patience]. The probe must have been created by [NewProbe].
func (p *Probe) ExpectNothing(d time.Duration) {
	t := p.test()
	t.Helper()
	if err := p.none(d); err != nil {
		t.Fatal(err)
	}
}

// test returns the probe's test, and panics if it has none.
func (p *Probe) test() testing.TB {
	if p.t == nil {
		panic(noTest) //nolint:forbidigo // there is no test to fail and no error to return
	}
	return p.t
}

// next removes the next message, which must be a T for which when returns true.
func next[T any](p *Probe, when func(T) bool, timeout time.Duration) (T, error) {
	timeout = p.timeoutOr(timeout)
	message, came := p.take(time.Now().Add(timeout))
	typed, ok := message.(T)
	switch {
	case !came:
		return typed, p.missing(nameOf[T](), timeout)
	case !ok:
		return typed, p.unwanted(message, nameOf[T]())
	case when != nil && !when(typed):
		return typed, p.unwanted(message, "a message that matches the condition")
	}
	return typed, nil
}

// fish discards messages until it finds a T for which when returns true.
func fish[T any](p *Probe, when func(T) bool, timeout time.Duration) (T, error) {
	timeout = p.timeoutOr(timeout)
	for end := time.Now().Add(timeout); ; {
		message, came := p.take(end)
		typed, ok := message.(T)
		switch {
		case !came:
			return typed, p.missing(nameOf[T](), timeout)
		case ok && (when == nil || when(typed)):
			return typed, nil
		}
	}
}

// none returns an error if a message is queued or arrives within d. The message stays in
// the queue.
func (p *Probe) none(d time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	d = p.timeoutOr(d)
	if p.wait(time.Now().Add(d), func() bool { return len(p.queue) > 0 }) {
		return fmt.Errorf("testkit: probe %v got a message within %v, want none%s", p.self, d, p.describeHistory())
	}
	return nil
}

// take removes the next message, waiting for one until end.
func (p *Probe) take(end time.Time) (message any, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.wait(end, func() bool { return len(p.queue) > 0 }) {
		return nil, false
	}
	p.last = p.queue[0]
	p.queue = p.queue[1:]
	return p.last.Message, true
}

// wait blocks until the condition holds or the time is end. The caller must hold p.mu.
func (p *Probe) wait(end time.Time, until func() bool) bool {
	defer time.AfterFunc(time.Until(end), func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.changed.Broadcast()
	}).Stop()
	for !until() && time.Until(end) > 0 {
		p.changed.Wait()
	}
	return until()
}

// missing returns the error for a message that did not arrive.
func (p *Probe) missing(what string, timeout time.Duration) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Errorf("testkit: probe %v got no %s within %v: %w%s", p.self, what, timeout, context.DeadlineExceeded, p.describeHistory())
}

// unwanted returns the error for an unexpected message.
func (p *Probe) unwanted(message any, want string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Errorf("testkit: probe %v got %s, want %s%s", p.self, formatMessage(message), want, p.describeHistory())
}

func (p *Probe) timeoutOr(timeout time.Duration) time.Duration {
	return cmp.Or(timeout, p.Patience, defaultTimeout)
}

// describeHistory describes the messages received so far. The caller must hold p.mu.
func (p *Probe) describeHistory() string {
	switch {
	case len(p.history) == 0 && p.self == nil:
		return "; it has received no messages and is not spawned: call system.Spawn(probe.Props())"
	case len(p.history) == 0:
		return "; it has received no messages"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "; it has received %d messages", p.earlier+len(p.history))
	if p.earlier > 0 {
		fmt.Fprintf(&b, ", of which these are the last %d", len(p.history))
	}
	for i, a := range p.history {
		left := ""
		if i >= len(p.history)-len(p.queue) {
			left = " (still queued)"
		}
		fmt.Fprintf(&b, "\n\tafter %v: %s from %v%s", a.after, formatMessage(a.envelope.Message), a.envelope.Sender, left)
	}
	return b.String()
}

func formatMessage(message any) string {
	text := fmt.Sprintf("%T %+v", message, message)
	if len(text) > maxMessageLen {
		text = strings.ToValidUTF8(text[:maxMessageLen], "") + "…"
	}
	return text
}

// nameOf returns the name of T for use in errors.
func nameOf[T any]() string {
	if t := reflect.TypeFor[T](); t != reflect.TypeFor[any]() {
		return t.String()
	}
	return "message"
}
