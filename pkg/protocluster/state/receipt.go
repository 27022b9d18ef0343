package state

import (
	"context"
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// A store that is not a WorkStore keeps the record of a repeating schedule as a Reply, its receipt. Earlier releases did so
// in every store.
const (
	receiptType   = "schedule-done" // the Payload.Type of a receipt
	receiptFormat = "%d %d"         // its data: the time of the latest call and the last time that it stood for, in Unix milliseconds
	// receiptGrace is how long a receipt outlasts the next two due times. Canceling a schedule leaves its receipt to expire.
	receiptGrace = 24 * time.Hour
)

// receiptKey returns the key of a schedule's receipt. No idempotency key has the first byte.
func receiptKey(name string) string { return digest.Of([]byte("\xff" + name)) }

// receipt returns the row that stores the record of b.
func (b booking) receipt() Reply {
	expires := b.At.Add(b.Every).Add(receiptGrace)
	if expires.UTC().Year() > maxYear {
		expires = b.At
	}
	last := b.record.Last.UnixMilli()
	return Reply{Key: receiptKey(b.Name), Request: digest.Of([]byte(b.occurrenceID())), Expires: expires,
		Payload: Payload{Type: receiptType, Data: fmt.Appendf(nil, receiptFormat, last, last)}}
}

// addReceipt completes the record of b from its receipt, if it has one.
func (sc *storeClient) addReceipt(ctx context.Context, b *booking) error {
	stored, err := sc.findReply(ctx, receiptKey(b.Name))
	var ran, done int64
	if _, invalid := fmt.Sscanf(string(stored.Payload.Data), receiptFormat, &ran, &done); invalid == nil {
		record := *b.record
		record.Repeated, record.Last = true, time.UnixMilli(max(done, record.Last.UnixMilli()))
		b.record = &record
	}
	return err
}
