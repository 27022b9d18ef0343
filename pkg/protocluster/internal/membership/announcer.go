package membership

import (
	"context"
	"encoding/json"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// announcer keeps the node's join request in the store up to date. It shares the
// Membership's lock, so that the request changes atomically with the view.
type announcer struct {
	config *Config
	store  *storage      // logs outages
	wake   chan struct{} // the desired request has changed

	mu             *cond              // guards the fields below
	desired        *sealedview.Member // nil for none
	published      *sealedview.Member // the request known to be in the store
	outcomeUnknown bool               // the last update has an unknown outcome
}

// set replaces the desired join request. A nil request withdraws it. a.mu must be held.
func (a *announcer) set(joinRequest *sealedview.Member) {
	a.desired = joinRequest
	notify(a.wake)
}

// mayBePublished reports whether the store may hold a join request. a.mu must be held.
func (a *announcer) mayBePublished() bool { return a.published != nil || a.outcomeUnknown }

// run updates the store until ctx is done.
func (a *announcer) run(ctx context.Context) {
	for {
		a.mu.Lock()
		joinRequest, due := a.desired, a.desired != a.published || a.outcomeUnknown
		a.mu.Unlock()
		var retry <-chan time.Time
		if due {
			err := a.put(ctx, joinRequest)
			if err != nil || joinRequest != nil {
				a.store.answered(&a.store.announces, err, func(*Stats) {})
			} else {
				a.store.withdrawn()
			}
			if err == nil {
				continue
			}
			retry = time.After(backoff.Half(a.config.Params.Renew))
		}
		select {
		case <-a.wake:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// put publishes a join request, or withdraws the current one if joinRequest is nil.
func (a *announcer) put(ctx context.Context, joinRequest *sealedview.Member) error {
	ctx, cancel := context.WithTimeout(ctx, 5*a.config.Params.Lease)
	defer cancel()
	a.mu.Lock()
	a.outcomeUnknown = true
	a.mu.Unlock()
	var err error
	if joinRequest == nil {
		err = a.config.Store.Withdraw(ctx)
	} else {
		var data []byte
		if data, err = json.Marshal(joinRequest); err == nil {
			err = a.config.Store.Announce(ctx, joinRequest.ID, data)
		}
	}
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.published, a.outcomeUnknown = joinRequest, false
	a.mu.broadcast()
	return nil
}

// withdraw makes a best-effort attempt to withdraw the join request.
func (a *announcer) withdraw(ctx context.Context) {
	a.mu.Lock()
	published := a.mayBePublished()
	a.mu.Unlock()
	if published {
		_ = a.put(ctx, nil) // the request expires anyway
	}
}
