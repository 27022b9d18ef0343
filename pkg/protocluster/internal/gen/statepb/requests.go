// Package statepb has the messages of persistent actors, and constructors for those that carry several requests.
package statepb

import "time"

// This file is written by hand. Look and Census each carry several requests, and these constructors name them.

// NewNotification returns a request to read the inbox for the messages of the given senders, or of all if there are none.
func NewNotification(senders ...*Sender) *Look { return &Look{Senders: senders} }

// NewPiggybackNotification returns a notification that carries its message.
func NewPiggybackNotification(m *Piggyback) *Look { return &Look{Piggyback: m} }

// NewOffer returns a request to claim a permit for a queued call, and to run it. The call's row has the given wake time.
// The method's last pause has ended at resumed, which may be zero.
func NewOffer(id, method string, wake, resumed time.Time) *Look {
	return &Look{OfferedId: id, Method: method, WakeMs: wake.UnixMilli(), ResumedMs: max(resumed.UnixMilli(), 0)}
}

// IsOffer reports whether x is an offer. Otherwise it is a notification.
func (x *Look) IsOffer() bool { return x.GetOfferedId() != "" }

// NewAttemptsRequest returns a request for a member's running attempts. The reply is Attempts.
func NewAttemptsRequest() *Census { return &Census{} }

// NewGroupsRequest returns a request for the groups of some receivers. The reply is Groups.
func NewGroupsRequest(receivers *Groups) *Census { return &Census{GroupOf: receivers} }

// NewPermitUpdate returns a member's report of the permits that it holds and claims. The reply, if one is wanted, is Grants.
func NewPermitUpdate(permits *Places) *Census { return &Census{Places: permits} }

// NewQueuedReport returns a member's report of the calls that it has queued. There is no reply.
func NewQueuedReport(calls *Queued) *Census { return &Census{Queued: calls} }
