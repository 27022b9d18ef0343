package main

import (
	"errors"
	"fmt"
	"log"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"
)

const (
	// leaseDuration is how long an owner may serve after it has sent a successful renewal.
	leaseDuration     = 3 * time.Second
	heartbeatInterval = 250 * time.Millisecond
)

// A lease is the right to answer from memory. At any moment, at most one member has a valid one.
//
// The lock on a key chooses the owner, but doesn't stop the previous one, which may not know that its session has ended. A new owner
// therefore waits until any earlier lease must have expired.
type lease struct {
	consul    *api.Client
	key, name string

	mu      sync.Mutex // never held during a call to Consul
	session string     // that held the lock when the lease was last extended
	expiry  time.Time
}

// check returns the session under which this member owns the wallet, and reports whether the lease is valid. As long as the session is the
// same, no other member has been the owner.
func (l *lease) check() (session string, valid bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.session, time.Now().Before(l.expiry)
}

func (l *lease) extend(session string, expiry time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.session, l.expiry = session, expiry
}

// run competes for the lease forever. A session never comes back, so it starts over whenever one ends.
func (l *lease) run() {
	for ; ; time.Sleep(heartbeatInterval) {
		log.Print(l.campaign())
	}
}

// campaign creates a session, acquires the lock, and then keeps extending the lease. It returns why it can't continue.
func (l *lease) campaign() error {
	// Consul sometimes skips the lock delay, so the wait below replaces it. Zero would mean the default of 15 seconds.
	session, _, err := l.consul.Session().Create(&api.SessionEntry{Name: l.name, TTL: "10s", LockDelay: time.Millisecond}, nil)
	if err != nil {
		return fmt.Errorf("create a session: %w", err)
	}
	var acquired time.Time // zero until this session has the lock
	for ; ; time.Sleep(heartbeatInterval) {
		// The answer may be late, and proves only that the session was alive after this moment.
		sent := time.Now()
		entry, _, err := l.consul.Session().Renew(session, nil)
		switch {
		case err != nil: // this needs no handling, because the lease expires by itself
			log.Printf("renew the session: %v", err)
		case entry == nil:
			return errors.New("the session has ended")
		case acquired.IsZero():
			if l.acquire(session) {
				acquired = time.Now()
			}
		case time.Since(acquired) > leaseDuration:
			// The previous owner sent its last good renewal before the lock was free.
			l.extend(session, sent.Add(leaseDuration))
		}
	}
}

// acquire reports whether the session has the lock. After an error it may, and then the next attempt succeeds.
func (l *lease) acquire(session string) bool {
	acquired, _, err := l.consul.KV().Acquire(&api.KVPair{Key: l.key, Value: []byte(l.name), Session: session}, nil)
	if err != nil {
		log.Printf("acquire the lock: %v", err)
	}
	return acquired
}
