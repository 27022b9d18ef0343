package outbox

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file narrows the reads of a long inbox. A notification names the senders that have new messages, and the store then looks only
// for theirs. It need not pass over the messages that are blocked.

const (
	// maxSenders limits the memory of a senderSet. One that would be larger includes everyone instead.
	maxSenders = 50_000
	// assumeLongFor is how long an inbox that has needed a search is assumed to need one. Reading its start would only
	// pass over the messages that wait, and in PostgreSQL over those that are delivered but not yet vacuumed.
	assumeLongFor = time.Second
)

// A senderSet holds the senders that may have a deliverable message in an inbox, so that a read need not visit those that are
// blocked. Notifications name them, and the sweeper names them again if a notification is lost. Reads ask about them in rotation,
// so a busy sender cannot starve the others. The zero value is empty.
type senderSet struct {
	everyone    bool                      // any sender may have one; the other fields are then zero
	order       []cluster.Identity        // the senders, in the order in which reads will ask about them
	has         map[cluster.Identity]bool // the same, as a set
	foundLongAt time.Time                 // when the store last found that the inbox needs a search
}

// add adds the given senders, or everyone if there are none.
func (s *senderSet) add(senders ...cluster.Identity) {
	if s.everyone || len(senders) == 0 || len(s.order)+len(senders) > maxSenders {
		*s = senderSet{everyone: true}
		return
	}
	if s.has == nil {
		s.has = make(map[cluster.Identity]bool)
	}
	for _, id := range senders {
		if !s.has[id] {
			s.has[id] = true
			s.order = append(s.order, id)
		}
	}
}

// nextSearch returns the hint for a read of up to limit messages, or nil if the store must search among all senders.
func (s *senderSet) nextSearch(limit int) *driver.InboxSearch {
	if s.everyone {
		return nil
	}
	return &driver.InboxSearch{Senders: slices.Clone(s.order[:min(limit, len(s.order))]), Long: time.Since(s.foundLongAt) < assumeLongFor}
}

// recordRead records that a read with the given hint has returned page, and whether that is full. It reports whether
// senders remain that the read left out.
func (s *senderSet) recordRead(search *driver.InboxSearch, page driver.InboxPage, pageIsFull bool) (sendersLeft bool) {
	narrowed := search != nil && page.Narrowed
	if sawWholeInbox := !narrowed && !pageIsFull; sawWholeInbox {
		*s = senderSet{}
		return false
	}

	if narrowed {
		if !search.Long {
			s.foundLongAt = time.Now()
		}
		s.order = s.order[len(search.Senders):]
		sendersLeft = len(s.order) > 0
		for _, id := range search.Senders {
			delete(s.has, id)
			if pageIsFull { // the page may have had no room for its messages, so it goes to the back
				s.add(id)
			}
		}
	}

	for i := range page.Messages { // the sender may have more, or this message may have to be read again
		s.add(page.Messages[i].From)
	}
	return sendersLeft
}

// newNotification returns a notification about the messages of the given senders. One that names none is about all senders.
func newNotification(senders ...cluster.Identity) *statepb.Look {
	var named []*statepb.Sender
	for _, id := range senders {
		named = append(named, &statepb.Sender{Kind: id.Kind, Identity: id.Identity})
	}
	return statepb.NewNotification(named...)
}

// sendersOf returns the senders that a notification names.
func sendersOf(notification *statepb.Look) (senders []cluster.Identity) {
	if pb := notification.GetPiggyback(); pb != nil {
		return []cluster.Identity{{Kind: pb.GetFromKind(), Identity: pb.GetFromIdentity()}}
	}
	for _, pb := range notification.GetSenders() {
		senders = append(senders, cluster.Identity{Kind: pb.GetKind(), Identity: pb.GetIdentity()})
	}
	return senders
}
