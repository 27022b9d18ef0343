package membership

import (
	"context"
	"encoding/json"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/backoff"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// announce keeps the join request in the store up to date.
func (m *Membership) announce(ctx context.Context) {
	for {
		joinRequest, due := m.pendingJoinRequest()
		var retry <-chan time.Time
		if due {
			err := m.put(ctx, joinRequest)
			if err != nil || joinRequest != nil {
				m.store.answered(&m.store.announces, err, func(*Stats) {})
			} else {
				m.store.withdrawn()
			}
			if err == nil {
				continue
			}
			retry = time.After(backoff.Half(m.config.Params.Renew))
		}
		select {
		case <-m.asked:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// pendingJoinRequest returns the desired join request and whether the store needs updating.
func (m *Membership) pendingJoinRequest() (joinRequest *sealedview.Member, due bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.joinRequest, m.joinRequest != m.published || m.outcomeUnknown
}

// put publishes a join request, or withdraws the current one if joinRequest is nil.
func (m *Membership) put(ctx context.Context, joinRequest *sealedview.Member) error {
	ctx, cancel := context.WithTimeout(ctx, 5*m.config.Params.Lease)
	defer cancel()
	m.mu.Lock()
	m.outcomeUnknown = true
	m.mu.Unlock()
	var err error
	if joinRequest == nil {
		err = m.config.Store.Withdraw(ctx)
	} else {
		var data []byte
		if data, err = json.Marshal(joinRequest); err == nil {
			err = m.config.Store.Announce(ctx, joinRequest.ID, data)
		}
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.published, m.outcomeUnknown = joinRequest, false
	m.signal()
	return nil
}
