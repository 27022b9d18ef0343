// Package challenge is the exercise Challenge. The register holds a table of owners and a counter for each
// member, and the members share the identities evenly.
package challenge

import (
	"maps"
	"time"
)

const (
	lease = 4 * time.Second
	wait  = lease * 5 / 4
)

type Value struct {
	Beats  map[string]uint64 // by member
	Owners map[string]string // by identity
}

type Message struct{}

type Member struct {
	env   Env
	seen  Record
	moved map[string]time.Duration // when each member's counter was last seen to change
	until map[string]time.Duration // by identity
}

func Start(env Env) (*Member, error) {
	m := &Member{env: env, moved: map[string]time.Duration{}, until: map[string]time.Duration{}}
	for _, name := range env.Members() {
		m.moved[name] = env.Now()
	}
	m.tick()
	return m, nil
}

func (m *Member) tick() {
	m.env.After(400*time.Millisecond+time.Duration(m.env.Rand().Int64N(int64(200*time.Millisecond))), m.tick)
	m.env.Read(func(r Record) {
		m.observe(r)
		m.beat()
	})
}

// beat renews this member's leases, and claims the identities of members that have stopped beating.
func (m *Member) beat() {
	self, sent, members := m.env.Self(), m.env.Now(), m.env.Members()
	next := Value{Beats: map[string]uint64{}, Owners: map[string]string{}}
	maps.Copy(next.Beats, m.seen.Value.Beats)
	next.Beats[self]++
	for i, id := range m.env.Identities() {
		owner := m.seen.Value.Owners[id]
		if owner == "" {
			owner = members[i%len(members)]
		}
		if sent >= m.moved[owner]+wait {
			owner = self
		}
		next.Owners[id] = owner
	}
	m.env.CompareAndSwap(m.seen.Version, next, func(r Record, swapped bool) {
		m.observe(r)
		for id, owner := range next.Owners {
			if swapped && owner == self {
				m.until[id] = max(m.until[id], sent+lease)
			}
		}
	})
}

func (m *Member) observe(r Record) {
	if r.Version <= m.seen.Version {
		return
	}
	for name, beats := range r.Value.Beats {
		if beats != m.seen.Value.Beats[name] {
			m.moved[name] = m.env.Now()
		}
	}
	m.seen = r
}

func (m *Member) Receive(string, Message) {}

func (m *Member) Serves(identity string) bool { return m.env.Now() < m.until[identity] }
