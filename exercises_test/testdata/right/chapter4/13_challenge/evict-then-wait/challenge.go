// Package challenge is the exercise Challenge. A member that misses the holder's heartbeats replaces it in
// the register at once, and then waits. The holder renews its lease by reading the register.
package challenge

import "time"

const (
	interval = 100 * time.Millisecond
	silence  = 350 * time.Millisecond
	lease    = 300 * time.Millisecond
	wait     = lease * 5 / 4
)

type Value struct{ Holder string }

// Message is the holder's heartbeat.
type Message struct{}

type Member struct {
	env         Env
	seen        Record
	heard       time.Duration
	from, until time.Duration // when this member may serve
}

func Start(env Env) (*Member, error) {
	m := &Member{env: env, heard: env.Now()}
	m.tick()
	return m, nil
}

func (m *Member) tick() {
	m.env.After(interval, m.tick)
	sent := m.env.Now()
	switch {
	case m.seen.Value.Holder == m.env.Self():
		m.env.Read(func(r Record) { m.observe(r, sent) })
		for _, name := range m.env.Members() {
			if name != m.env.Self() {
				m.env.Send(name, Message{})
			}
		}
	case sent > m.heard+silence:
		m.env.CompareAndSwap(m.seen.Version, Value{m.env.Self()}, func(r Record, _ bool) { m.observe(r, sent) })
	}
}

func (m *Member) observe(r Record, sent time.Duration) {
	if r.Version > m.seen.Version {
		m.seen, m.heard, m.from, m.until = r, m.env.Now(), m.env.Now()+wait, 0
	}
	if r.Version == m.seen.Version && r.Value.Holder == m.env.Self() {
		m.until = max(m.until, sent+lease)
	}
}

func (m *Member) Receive(string, Message) { m.heard = m.env.Now() }

func (m *Member) Serves(string) bool { return m.from <= m.env.Now() && m.env.Now() < m.until }
