package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	pollInterval = 100 * time.Millisecond
	patience     = 40 * time.Second // twice what the slowest correct member needs to settle
	maxEvents    = 10_000           // a run has a few hundred, unless a member calls its actor in a loop
)

// errCutShort means that a phase can't continue, for a reason that is in the record.
var errCutShort = errors.New("the phase was cut short")

// A cluster is the members' processes, and the record of what they have done.
type cluster struct {
	consul  string
	command command
	places  *regexp.Regexp     // matches a place in the learner's code
	release func()             // gives up the ports
	live    map[string]*member // those that the lab has started and not killed
	record  wholelab.Record    // its events are those that had arrived at the last poll
	ended   string             // a member whose process has ended by itself, or ""

	keptPrints int           // how many lines of each member's other output become events
	replied    chan struct{} // has a value if a reply may have arrived since the last poll

	mu      sync.Mutex
	arrived wholelab.Events // its elements never change
}

// A command returns the program of the member with the given name and address, and its last arguments.
type command func(name, address string) []string

func newCluster(ctx context.Context, consul string, command command, places *regexp.Regexp) (*cluster, error) {
	held, release, err := ports.Hold(ctx, len(wholelab.Members)) // a killed member needs its port back
	if err != nil {
		return nil, err
	}

	c := &cluster{consul: consul, command: command, places: places, release: release, live: map[string]*member{}}
	c.replied = make(chan struct{}, 1)
	c.record.Addresses = map[string]string{}
	for i, name := range wholelab.Members {
		c.record.Addresses[name] = fmt.Sprint("127.0.0.1:", held[i])
	}
	return c, nil
}

func (c *cluster) start(ctx context.Context, name string) error {
	line := c.command(name, c.record.Addresses[name])
	args := slices.Concat([]string{"-lab", name, "-consul", c.consul}, line[1:])
	cmd := exec.CommandContext(context.WithoutCancel(ctx), line[0], args...)

	m := &member{Marker: wholewire.Marker, Places: c.places, OnEvent: c.receive}
	prints := 0
	m.OnPrint = func(text string) {
		prints++
		if prints <= c.keptPrints {
			c.receive(wholewire.Event{Kind: wholewire.Printed, Member: name, At: time.Now(), Text: text})
		}
	}
	if err := m.Start(cmd); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	c.live[name] = m
	return nil
}

func (c *cluster) kill(name string) {
	c.live[name].Process.Kill()
	delete(c.live, name)
}

func (c *cluster) close() {
	for name := range c.live {
		c.kill(name)
	}
	c.release()
}

func (c *cluster) receive(e wholewire.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.arrived) < maxEvents {
		c.arrived = append(c.arrived, e)
	}

	if e.Kind == wholewire.Replied {
		select {
		case c.replied <- struct{}{}:
		default:
		}
	}
}

// takeEvents returns the events of the last poll, and removes them from the record.
func (c *cluster) takeEvents() wholelab.Events {
	taken := c.record.Events
	c.record.Events = nil

	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrived = c.arrived[len(taken):]
	return taken
}

// await waits until the events of the current phase satisfy done. The goal completes the words "waited for".
func (c *cluster) await(ctx context.Context, goal string, done func(wholelab.Events) bool) error {
	if reached, err := c.watch(ctx, patience, done); reached || err != nil {
		return err
	}

	c.record.Trouble = fmt.Sprintf("The lab waited %.0f s for %s.", patience.Seconds(), goal)
	if call := c.record.Events.Of(wholewire.Called).Last(); call.Error != "" {
		c.record.Trouble += fmt.Sprintf(" %s's last call failed with %s.", call.Member, call.Error)
	}
	return errCutShort
}

// watch waits for at most limit, and reports whether the events of the current phase have satisfied done.
func (c *cluster) watch(ctx context.Context, limit time.Duration, done func(wholelab.Events) bool) (bool, error) {
	ticks := time.Tick(pollInterval)
	for left := limit / pollInterval; left > 0; { // counting ticks leaves out the time in which the machine is stalled
		select {
		case <-ticks:
			left--
		case <-c.replied:
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
		if err := c.poll(); err != nil {
			return false, err
		}
		if _, events := c.record.Current(); done(events) {
			return true, nil
		}
	}
	return false, nil
}

// poll brings the record up to date. It returns errCutShort if a member has ended or has flooded the lab.
func (c *cluster) poll() (err error) {
	for name, m := range c.live { // comes first, so that the record gets a member's last events
		if m.Process.Exited() {
			c.ended = name
			c.recordEnd(name, m.End())
			err = errCutShort
		}
	}

	c.mu.Lock()
	c.record.Events = c.arrived
	c.mu.Unlock()

	if len(c.record.Events) == maxEvents {
		c.record.Trouble = "The members reported too many events. Does yours call an actor in a loop?"
		c.record.Brief = "the members reported too many events"
		return errCutShort
	}
	return err
}
