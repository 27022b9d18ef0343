// Package challenge is the exercise Challenge: a failover protocol of your own design.
package challenge

import "time"

const (
	interval = 500 * time.Millisecond // between requests to the register
	lease    = 2 * time.Second        // how long a swap lets its sender serve
	wait     = lease * 11 / 9         // a lease on the slowest clock, as the fastest one measures it
)

// Value is what the register stores. It is copied as JSON, so its fields must be exported.
type Value struct {
	Holder string // the member that serves every identity
}

// Message is what members send to one another. It is copied as JSON, so its fields must be
// exported.
type Message struct {
	// This design sends no messages.
}

// Member is the memory of one member. A crash erases it.
type Member struct {
	env   Env
	seen  Record        // the newest record that the register has returned
	since time.Duration // when that record first arrived
	until time.Duration // when this member's lease expires
}

// Start is called when a member starts or restarts. An error fails the test.
func Start(env Env) (*Member, error) {
	m := &Member{env: env}
	m.tick()
	return m, nil
}

// tick renews the lease, takes it over, or watches its holder.
func (m *Member) tick() {
	m.env.After(interval, m.tick)
	sent, holder := m.env.Now(), m.seen.Value.Holder
	if holder != "" && holder != m.env.Self() && sent < m.since+wait {
		m.env.Read(m.observe)
		return
	}
	// The swap fails if the holder has renewed its lease since the record was seen.
	m.env.CompareAndSwap(m.seen.Version, Value{Holder: m.env.Self()}, func(r Record, swapped bool) {
		m.observe(r)
		if swapped {
			m.until = max(m.until, sent+lease)
		}
	})
}

// observe remembers a record, unless its reply was overtaken by a newer one.
func (m *Member) observe(r Record) {
	if r.Version > m.seen.Version {
		m.seen, m.since = r, m.env.Now()
	}
}

// Receive is called for each message that arrives.
func (m *Member) Receive(from string, message Message) {
	// This design sends no messages.
}

// Serves reports whether the member would serve a request for identity right now. It may
// read the clock, but must not change the member, set timers or use the network.
func (m *Member) Serves(identity string) bool {
	return m.env.Now() < m.until
}
