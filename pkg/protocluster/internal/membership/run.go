package membership

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// leaveLeases limits how long leaving may take after Run's context is done, in lease
// durations.
const leaveLeases = 3

// Run joins the cluster and maintains the membership until Leave completes or ctx is
// done. When ctx is done, the node stops dispatching and tries to leave the view for up
// to three lease durations, without waiting for the host.
//
// Run may be called only once. When it returns, all its goroutines have exited and the
// host receives no more calls. It returns only errors that retrying cannot fix.
func (m *Membership) Run(ctx context.Context) error {
	session, err := m.config.Service.open(m.peers)
	if err != nil {
		return err
	}
	defer session.close()
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	if err := m.begin(life); err != nil {
		return err
	}
	if !m.awaitLeave(ctx) {
		m.leaveNow()
		within, cancel := context.WithTimeout(life, leaveLeases*m.config.Params.Lease)
		m.awaitLeave(within)
		cancel()
	}
	m.end()
	m.peers.finish()
	stop()
	_ = m.tasks.Stop(context.WithoutCancel(ctx)) // waits for all tasks
	m.withdrawJoinRequest(context.WithoutCancel(ctx))
	return nil
}

// begin starts the background tasks.
func (m *Membership) begin(life context.Context) error {
	m.mu.Lock()
	if m.phase != fresh {
		m.mu.Unlock()
		return errors.New("membership: Run called twice; create a new Membership for each start")
	}
	m.phase = running
	m.tasks = background.NewTasks(life)
	m.peers.begin(life)
	leaving := m.leaving
	m.mu.Unlock()
	m.tasks.Go("running the timers", m.runTimers)
	m.tasks.Go("calling the host", m.deliverHostCalls)
	m.tasks.Go("watching the view store", func(ctx context.Context) { m.store.watch(ctx, func() { m.step(sealedview.Seen{}) }) })
	m.tasks.Go("publishing the join request", m.announce)
	if leaving {
		m.step(sealedview.Leave{})
	} else {
		m.step(sealedview.Tick{})
	}
	return nil
}

// awaitLeave waits until the node has left or has stopped trying to join. It returns
// false if ctx is done first.
func (m *Membership) awaitLeave(ctx context.Context) bool {
	for {
		done, changed := m.gone()
		if done {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// gone reports whether leaving is complete, and returns a channel that is closed when
// that may have changed.
func (m *Membership) gone() (bool, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	outside := m.node.View() == nil && m.published == nil && !m.outcomeUnknown && m.writing == 0
	return m.left || m.leaving && outside, m.changed
}

// leaveNow leaves without waiting for the host.
func (m *Membership) leaveNow() {
	m.mu.Lock()
	m.closing = true
	m.mu.Unlock()
	m.Leave()
}

// end invalidates the lease and stops processing events.
func (m *Membership) end() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.phase = over
	m.until.Store(never)
	m.place.Store(&place{self: m.self.ID})
	m.calls = nil
	m.signal()
}

// withdrawJoinRequest makes a best-effort attempt to withdraw the join request.
func (m *Membership) withdrawJoinRequest(ctx context.Context) {
	m.mu.Lock()
	published := m.published != nil || m.outcomeUnknown
	m.mu.Unlock()
	if published {
		_ = m.put(ctx, nil) // the request expires anyway
	}
}

// runTimers drives the state machine's ticks, including one soon after the machine
// resumes.
func (m *Membership) runTimers(ctx context.Context) {
	var alarm alarm
	if m.config.Alarm {
		alarm = newAlarm()
	}
	if alarm != nil {
		defer alarm.close() // unblocks wait
		m.tasks.Go("waiting for the alarm", func(context.Context) {
			for alarm.wait() {
				notify(m.turn)
			}
		})
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-m.turn:
		case <-ctx.Done():
			return
		}
		timer.Reset(m.tick(alarm))
	}
}

// tick steps the state machine if a tick is due, and returns how long to sleep. Without
// an alarm the sleep is short, so that a suspension is noticed quickly.
func (m *Membership) tick(alarm alarm) time.Duration {
	m.mu.Lock()
	var todo followUp
	if m.clock.Now() >= m.due() || m.suspendPending() {
		todo = m.advance(sealedview.Tick{})
	}
	now, sleepTime := m.clock.Now(), m.config.Params.Renew/5
	if m.phase == running {
		wait := max(0, m.due()-now)
		if long := min(wait, m.config.Params.Lease); long > sleepTime && alarm != nil && alarm.set(long+pauseThreshold) {
			sleepTime = long
		}
		sleepTime = min(sleepTime, wait)
	}
	m.wakeAt = now + sleepTime
	m.mu.Unlock()
	m.do(todo)
	return sleepTime
}
