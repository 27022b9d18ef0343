// Package challenge is the exercise Challenge. A majority of the members grants a lease, and the register
// is unused.
package challenge

import "time"

const (
	interval = 300 * time.Millisecond
	silence  = time.Second // after which a member counts as gone
	lease    = 1500 * time.Millisecond
	promise  = lease * 11 / 9
)

type Value struct{}

// Message is a heartbeat, which may also ask for a vote, or else a vote.
type Message struct {
	Asks, Votes bool
	Life        uint64        // of the candidate
	Sent        time.Duration // on the candidate's clock
}

type Member struct {
	env      Env
	life     uint64
	heard    map[string]time.Duration // when each member counts as gone
	votes    map[string]time.Duration // when each member's vote expires
	votedFor string
	promised time.Duration
}

func Start(env Env) (*Member, error) {
	m := &Member{env: env, life: env.Rand().Uint64(), heard: map[string]time.Duration{}, votes: map[string]time.Duration{}}
	m.tick()
	return m, nil
}

// tick sends heartbeats. The first member that isn't gone asks for votes.
func (m *Member) tick() {
	m.env.After(interval, m.tick)
	now, asks := m.env.Now(), true
	for _, name := range m.env.Members() {
		if name == m.env.Self() {
			break
		}
		asks = asks && now >= m.heard[name]
	}
	for _, name := range m.env.Members() {
		m.env.Send(name, Message{Asks: asks, Life: m.life, Sent: now})
	}
}

func (m *Member) Receive(from string, message Message) {
	now := m.env.Now()
	m.heard[from] = now + silence
	switch {
	case message.Votes && message.Life == m.life:
		m.votes[from] = max(m.votes[from], message.Sent+lease)
	case message.Asks && (from == m.votedFor || now >= m.promised):
		m.votedFor, m.promised = from, now+promise
		m.env.Send(from, Message{Votes: true, Life: message.Life, Sent: message.Sent})
	}
}

func (m *Member) Serves(string) bool {
	valid := 0
	for _, until := range m.votes {
		if m.env.Now() < until {
			valid++
		}
	}
	return valid >= 2
}
