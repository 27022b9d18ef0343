package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/ledger"
)

// Evictions counts what quiet users found when they came back, since the checker was created. A quiet user makes
// one request after each [Silence]. Quiet users appear in no other part of a [Report], except for its violations.
//
// A return counts as neither evicted nor kept if the user has moved, or if its member was removed or barely ran.
type Evictions struct {
	Idle    time.Duration `json:"idle"`    // the members' idle timeout; zero if there are no quiet users
	Evicted int           `json:"evicted"` // found a new activation on the same member
	Kept    int           `json:"kept"`    // found the old activation, although its member had time to evict it
}

const (
	quietPrefix = "quiet-"

	// evictionGrace is how long a member must have been serving beyond the idle timeout before an eviction is overdue.
	evictionGrace = 5 * time.Second
)

// QuietUser returns the name of the nth quiet user.
func QuietUser(n int) string { return fmt.Sprint(quietPrefix, n) }

func isQuiet(user string) bool { return strings.HasPrefix(user, quietPrefix) }

// Silence returns how long a quiet user should wait between requests, given the members' idle timeout.
func Silence(idle time.Duration) time.Duration { return idle + 2*evictionGrace }

// visit is a quiet user's latest reply.
type visit struct {
	claim ledger.Claim
	at    time.Time
}

// ExpectEvictions sets the idle timeout after which the members should evict a quiet user.
func (w *Checker) ExpectEvictions(idle time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.evictions.Idle = idle
}

// QuietAnswered records a quiet user's reply to a request made at the time sent.
func (w *Checker) QuietAnswered(sent time.Time, a Answer) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()

	u := w.user(a.Claim.User)
	w.check(u, now, sent, a)
	u.visits = max(u.visits, a.Visits)

	if u.visited != nil {
		w.countEviction(*u.visited, a.Claim, sent)
	}
	u.visited = &visit{claim: a.Claim, at: now}
}

// QuietFailed records that a request to a quiet user failed. The request may have reached the user, so the next
// reply proves nothing about eviction.
func (w *Checker) QuietFailed(name string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.user(name).visited = nil
}

// countEviction compares a quiet user's last visit with the activation that replied to the request made at the time sent.
func (w *Checker) countEviction(last visit, replied ledger.Claim, sent time.Time) {
	member := last.claim.Member
	switch {
	case replied.Member != member || w.leftSince(member, last.at):
	case replied.Activation != last.claim.Activation:
		w.evictions.Evicted++
	case w.servingTime(member, last.at, sent) >= w.evictions.Idle+evictionGrace:
		w.evictions.Kept++
	}
}

// leftSince reports whether any view since the given time lacks member.
func (w *Checker) leftSince(member string, since time.Time) bool {
	return slices.ContainsFunc(w.views, func(v View) bool { return v.At.After(since) && !slices.Contains(v.Members, member) })
}

// servingTime returns the total duration of the ticks in an interval in which member replied for other users. Unlike
// the interval's length, it excludes the time for which the member was paused or had no CPU.
func (w *Checker) servingTime(member string, from, to time.Time) (total time.Duration) {
	for _, c := range w.cells {
		if c.At.After(from) && c.At.Before(to) && c.Answers[member] > 0 {
			total += Tick
		}
	}
	return total
}
