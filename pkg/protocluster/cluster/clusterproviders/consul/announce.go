package consul

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

// lockDelay is how long Consul blocks a key from being reacquired after its session ends.
// It is the smallest usable value, because package api omits zero and Consul then
// defaults to 15 seconds.
const lockDelay = time.Millisecond

// An announcement is a join request, stored as a key that Consul deletes when its session
// expires. That happens one to two TTLs after the last renewal.
type announcement struct {
	store   *store
	key     string
	data    []byte
	session string // empty until created
}

// ttl is the TTL of health checks and sessions. Consul enforces it exactly for a check,
// but may allow a session twice as long.
const ttl = 3 * keepalive.Interval

var errTaken = errors.New("another session holds the join request for this ID; each incarnation needs a unique ID")

// Announce implements [cluster.Store]. It starts a goroutine that runs until Withdraw or
// Close.
func (s *store) Announce(ctx context.Context, id string, data []byte) error {
	return s.announced.Set(ctx, &announcement{store: s, key: s.joiner(id), data: data})
}

// Withdraw implements [cluster.Store].
func (s *store) Withdraw(ctx context.Context) error { return s.announced.Clear(ctx) }

// Delete destroys the session, which deletes the key.
func (a *announcement) Delete(ctx context.Context) error {
	if a.session == "" {
		return nil
	}
	if _, err := a.store.Session().Destroy(a.session, new(api.WriteOptions).WithContext(ctx)); err != nil {
		return a.store.failed("withdraw "+a.key, a.store.sessions(), err)
	}
	return nil
}

// Create creates the session and the key.
func (a *announcement) Create(ctx context.Context) error {
	// The session has no checks, so that it does not depend on the agent's health.
	session := &api.SessionEntry{Name: a.key, TTL: ttl.String(), Behavior: api.SessionBehaviorDelete, LockDelay: lockDelay}
	id, _, err := a.store.Session().CreateNoChecks(session, new(api.WriteOptions).WithContext(ctx))
	if err == nil && id == "" {
		err = errUnexpectedResponse
	}
	if err != nil {
		return a.store.failed("create a session for "+a.key, a.store.sessions(), err)
	}
	a.session = id
	return a.acquire(ctx)
}

// acquire writes the key, unless the session already holds it.
func (a *announcement) acquire(ctx context.Context) error {
	pair := &api.KVPair{Key: a.key, Value: a.data, Session: a.session}
	got, err := a.store.lock(ctx, pair)
	for try := 1; err == nil && !got && try < 4; try++ {
		if background.Sleep(ctx, 5*lockDelay) { // the lock delay of a withdrawn announcement may still apply
			got, err = a.store.lock(ctx, pair)
		} else {
			err = ctx.Err()
		}
	}
	if err == nil && !got {
		err = errTaken
	}
	if err != nil {
		return a.store.failed("write "+a.key, a.store.keys(), err)
	}
	return nil
}

// Renew renews the session, replacing it if it has expired, and restores the key if it
// was deleted.
func (a *announcement) Renew(ctx context.Context) error {
	// Avoid api's Renew method, whose errors omit Consul's message.
	_, err := a.store.Raw().Write("/v1/session/renew/"+a.session, nil, nil, new(api.WriteOptions).WithContext(ctx))
	if status, ok := errors.AsType[api.StatusError](err); ok && status.Code == http.StatusNotFound {
		return a.Create(ctx)
	}
	if err != nil {
		return a.store.failed("renew the session for "+a.key, a.store.sessions(), err)
	}
	return a.acquire(ctx)
}
