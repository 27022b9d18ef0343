package kubernetes

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

// joinTTL is how long a join request may go without renewal before it is considered
// abandoned.
const joinTTL = 4 * keepalive.Interval

// An announcement is a join request, stored as a ConfigMap entry that starts with a
// counter. Its node renews it by incrementing the counter. Kubernetes has no TTLs for
// entries, so each reader uses its own clock to notice when the counter stops changing,
// and members then delete the entry.
type announcement struct {
	store *store
	key   string
	data  []byte
}

// A sighting records when an announcement's counter was first seen at its current value.
type sighting struct {
	count []byte
	since time.Time
}

// Announce implements [cluster.Store]. It starts a goroutine that runs until Withdraw or
// Close.
func (s *store) Announce(ctx context.Context, id string, data []byte) error {
	return s.announced.Set(ctx, &announcement{store: s, key: key(id), data: data})
}

// Withdraw implements [cluster.Store].
func (s *store) Withdraw(ctx context.Context) error { return s.announced.Clear(ctx) }

// Delete removes the entry.
func (a *announcement) Delete(ctx context.Context) error {
	if err := a.store.change(ctx, newChange().remove(a.key)); err != nil && !refused(err, http.StatusNotFound) {
		return a.store.failed("withdraw "+a.key+" from "+a.store.join, err)
	}
	return nil
}

// Create writes the entry.
func (a *announcement) Create(ctx context.Context) error { return a.Renew(ctx) }

// Renew writes the entry with the next counter value.
func (a *announcement) Renew(ctx context.Context) error {
	a.store.renewals++
	c := newChange().set(a.key, append(strconv.AppendUint(nil, a.store.renewals, 10), "\n"+string(a.data)...))
	err := a.store.change(ctx, c)
	if refused(err, http.StatusNotFound) {
		if _, err = a.store.api.make(ctx, a.store.join); err == nil {
			err = a.store.change(ctx, c)
		}
	}
	if err != nil {
		return a.store.failed("write "+a.key+" to "+a.store.join, err)
	}
	return nil
}

// change patches the join ConfigMap. It retries conflicts, which the API server reports
// when many nodes patch concurrently.
func (s *store) change(ctx context.Context, c *change) error {
	for failures := 1; ; failures++ {
		_, err := s.api.patch(ctx, s.join, c)
		pause := backoff.Half(backoff.Delay(failures, 20*time.Millisecond, time.Second))
		if !refused(err, http.StatusConflict) || !background.Sleep(ctx, pause) {
			return err
		}
	}
}

// joiners returns the data of the join requests that are still being renewed.
func (s *store) joiners(join *configMap) [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all [][]byte
	now, seen := time.Now(), make(map[string]sighting)
	for _, key := range join.keys() {
		entry, _ := join.entry(key)
		count, data, _ := bytes.Cut(entry, []byte("\n"))
		sight, known := s.sightings[key]
		if !known || !bytes.Equal(sight.count, count) {
			sight = sighting{count, now}
		}
		seen[key] = sight
		if now.Sub(sight.since) < joinTTL {
			all = append(all, data)
		}
	}
	s.sightings = seen
	return all
}

// untilExpiry returns the time until the next join request expires.
func (s *store) untilExpiry() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	next := time.Hour
	for _, sight := range s.sightings {
		if left := joinTTL - time.Since(sight.since); left > 0 {
			next = min(next, left)
		}
	}
	return next
}

// sweep deletes abandoned join requests, provided that the ConfigMap has not changed.
// Errors are ignored, because some member will try again later.
func (s *store) sweep(ctx context.Context, join *configMap) {
	if s.client {
		return
	}
	s.joiners(join) // update the sightings
	gone, found := newChange().from(join.version), false
	s.mu.Lock()
	for key, sight := range s.sightings {
		if time.Since(sight.since) >= joinTTL {
			gone.remove(key)
			found = true
		}
	}
	s.mu.Unlock()
	if found {
		_, _ = s.api.patch(ctx, s.join, gone)
	}
}
