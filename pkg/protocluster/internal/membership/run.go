package membership

import (
	"context"
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// leaveLeases limits how long leaving may take after Run's context is done, in lease
// durations.
const leaveLeases = 3

// Run joins the cluster and maintains the membership until Leave completes or ctx is
// done. When ctx is done, the node stops dispatching and tries to leave the view for up
// to three lease durations plus the removal delay, without waiting for the host.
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
		m.mu.Lock()
		m.closing = true
		m.mu.Unlock()
		m.Leave()
		within, cancel := context.WithTimeout(life, leaveLeases*m.config.Params.Lease+m.config.Params.RemovalDelay)
		m.awaitLeave(within)
		cancel()
	}
	m.end()
	m.peers.finish()
	stop()
	_ = m.tasks.Stop(context.WithoutCancel(ctx)) // waits for all tasks
	m.announcer.withdraw(context.WithoutCancel(ctx))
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
	m.tasks.Go("calling the host", m.notifier.run)
	m.tasks.Go("watching the view store", func(ctx context.Context) { m.store.watch(ctx, func() { m.step(sealedview.StoreChanged{}) }) })
	m.tasks.Go("publishing the join request", m.announcer.run)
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
		m.mu.Lock()
		outside := m.node.View() == nil && !m.announcer.mayBePublished() && m.writing == 0
		done, changed := m.left || m.leaving && outside, m.mu.changed
		m.mu.Unlock()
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

// end invalidates the lease and stops processing events.
func (m *Membership) end() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.phase = over
	m.until.Store(never)
	m.current.Store(&incarnation{self: m.self.ID})
	m.notifier.calls = nil
	m.mu.broadcast()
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

// rejoin runs after the host has discarded its activations. It rejoins under a new ID
// after pause, or finishes leaving if Leave was called.
func (m *Membership) rejoin(ctx context.Context, pause time.Duration) {
	m.awaitRejoin(ctx, pause)
	m.mu.Lock()
	if m.leaving {
		m.left = true
	} else {
		m.newIncarnation()
	}
	m.mu.broadcast()
	m.mu.Unlock()
	m.step(sealedview.Tick{})
}

// awaitRejoin waits until pause has passed and the node no longer stays out, Leave is called or ctx is done.
func (m *Membership) awaitRejoin(ctx context.Context, pause time.Duration) {
	over := time.NewTimer(pause)
	defer over.Stop()
	paused := true
	for {
		m.mu.Lock()
		done := m.leaving || !paused && !m.notifier.staysOut
		changed := m.mu.changed
		m.mu.Unlock()
		if done {
			return
		}
		select {
		case <-over.C:
			paused = false
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
