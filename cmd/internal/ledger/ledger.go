// Package ledger implements a small fenced store for the failover lab. It holds one
// number per user. A write is accepted only if it carries the next number and a fencing
// token at least as new as any the ledger has seen, so an activation that has been
// replaced cannot corrupt the data.
//
// [Ledger.Handler] serves a ledger over HTTP, and a [Client] accesses it. Both are safe
// for concurrent use and start no goroutines. A Client returns [ErrStale] if the ledger
// rejected the request, in which case a retry fails too. Any other error means that the
// ledger could not be reached.
package ledger

import (
	"cmp"
	"errors"
	"sync"
)

// ErrStale reports that the caller has been replaced by a newer activation.
var ErrStale = errors.New("ledger: activation has been replaced by a newer one")

// A Claim identifies the activation that reads or writes a user's number.
type Claim struct {
	User       string `json:"user"`
	Member     string `json:"member"`
	Activation string `json:"activation"`
	Epoch      uint64 `json:"epoch"` // Epoch and Counter form the fencing token; zero if there is none
	Counter    uint64 `json:"counter"`
}

// Compare compares the fencing tokens of c and d. The result is positive if c's token is
// newer.
func (c Claim) Compare(d Claim) int {
	return cmp.Or(cmp.Compare(c.Epoch, d.Epoch), cmp.Compare(c.Counter, d.Counter))
}

// An Observer is notified of a ledger's operations, in order. Its methods must not block.
type Observer interface {
	Began(c Claim)               // c has loaded the state and may now act
	Wrote(c Claim, newest Claim) // c's write was accepted; newest is the activation that started last
	Refused(c Claim, newest Claim)
}

// A Ledger stores the number of each user in memory.
type Ledger struct {
	observer Observer

	mu    sync.Mutex
	users map[string]account // guarded by mu
}

type account struct {
	number int64
	writer string // the activation that saved number
	newest Claim  // the claim with the newest token or, without tokens, the latest claim
}

// New returns an empty ledger.
func New(observer Observer) *Ledger {
	return &Ledger{observer: observer, users: make(map[string]account)}
}

// Load returns the last number saved for the claim's user, or 0 if there is none.
func (l *Ledger) Load(c Claim) (int64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.users[c.User]
	if c.Compare(a.newest) < 0 {
		l.observer.Refused(c, a.newest)
		return 0, ErrStale
	}
	a.newest = c
	l.users[c.User] = a
	l.observer.Began(c)
	return a.number, nil
}

// Resume initializes an unknown user from an activation's reply. This is needed after the
// ledger's process restarts, because the activation loaded its state from the previous
// ledger. Resume does nothing if the user is already known.
func (l *Ledger) Resume(c Claim, number int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.users[c.User]; !known {
		l.users[c.User] = account{number: number, writer: c.Activation, newest: c}
		l.observer.Began(c)
	}
}

// Save stores number if it is one more than the last. The activation that saved the last
// number may save it again, which makes retries safe.
func (l *Ledger) Save(c Claim, number int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.users[c.User]
	retry := number == a.number && c.Activation == a.writer
	if c.Compare(a.newest) < 0 || number != a.number+1 && !retry {
		l.observer.Refused(c, a.newest)
		return ErrStale
	}
	a.number, a.writer = number, c.Activation
	l.users[c.User] = a
	l.observer.Wrote(c, a.newest)
	return nil
}
