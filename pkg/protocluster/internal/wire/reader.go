package wire

import (
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A Reader extracts the messages from the batches that arrive from one node, which it does not trust. It is used like this:
//
//	err := r.Read(batch)
//	for r.Next() {
//		if !r.DeliverRun(receiver) {
//			m, err := r.Message()
//			// deliver m, or report err to its sender
//		}
//	}
//
// A run is a sequence of consecutive messages for one actor. Delivering it as a whole locks the mailbox and wakes the actor only once.
// A Reader is not safe for concurrent use.
type Reader struct {
	types   *Types
	address string  // the sending node
	batch   columns // the current batch, with one column for each property of its messages

	// Each type name and sender is resolved once per batch, when a message first needs it.
	decoders []decoder    // parallel to batch.typeNames
	senders  []*actor.PID // parallel to batch.senderIDs

	// If the actor has rejected a run, its decoded messages stay here, so that Message need not decode them again.
	run      []actor.Envelope
	runStart int // index of run[0] in the batch

	deadlineBase time.Time // the time from which the batch's timeouts count; zero until a message needs it
	cursor
}

// A cursor is the Reader's position in its batch. DeliverRun saves a copy, to go back if the run is rejected.
type cursor struct {
	index   int           // of the current message; -1 before the first
	payload []byte        // of the current message
	rest    []byte        // the payloads of the later messages
	metas   []messageMeta // the metadata that metaOf has not skipped yet

	// One-way messages often have equal headers, and then share one map. These are the latest such header, as it arrived and as a map.
	flatHeader []string
	header     map[string]string
}

// A Message is one message in a batch.
type Message struct {
	From, To, Type string // actor IDs and type name; empty if absent
	actor.Envelope
}

// A RunReceiver queues runs of messages in the mailboxes of local actors. The result of actor.System.Internal implements it.
type RunReceiver interface {
	// ReceiveRun accepts all of the messages for one actor, or none and returns false.
	ReceiveRun(id string, run []actor.Envelope) bool
}

// maxRunLength is the most messages in one run. It is large enough to amortize a lock and a wakeup, and small enough for the
// decoded messages to stay in the CPU cache.
const maxRunLength = 64

const maxRemaining = 365 * 24 * time.Hour // longest timeout accepted from a peer

// NewReader returns a Reader for batches from the node at address.
func NewReader(types *Types, address string) *Reader { return &Reader{types: types, address: address} }

// Read starts reading a batch. raw must not be modified until Next returns false or Read
// is called again. Read rejects the whole batch if its columns differ in length or its
// sizes do not add up. Indexes are checked per message.
func (r *Reader) Read(raw []byte) error {
	r.releaseBatch()
	err := r.batch.read(raw)
	if err == nil {
		err = r.batch.check()
	}
	if err != nil {
		r.releaseBatch()
		return err
	}

	c := &r.batch
	r.rest = c.payload
	r.metas = c.metas
	r.decoders = slices.Grow(r.decoders, len(c.typeNames))[:len(c.typeNames)]
	r.senders = slices.Grow(r.senders, len(c.senderIDs))[:len(c.senderIDs)]
	return nil
}

// releaseBatch releases all references to the current batch.
func (r *Reader) releaseBatch() {
	r.deadlineBase = time.Time{}
	r.dropRun()
	r.cursor = cursor{index: -1}

	clear(r.decoders)
	clear(r.senders)
	r.decoders = r.decoders[:0]
	r.senders = r.senders[:0]

	r.batch.payload = nil // it belongs to the caller of Read
	r.batch.reset()
}

// Len returns the number of messages in the batch, including those that their sender has withdrawn.
func (r *Reader) Len() int { return len(r.batch.sizes) }

// Next advances to the next message, and skips those that their sender has withdrawn, as when a caller has stopped waiting. It returns
// false after the last one.
func (r *Reader) Next() bool {
	for r.index+1 < len(r.batch.sizes) {
		r.advance()
		if r.batch.typeNumbers[r.index] != withdrawn {
			return true
		}
	}
	r.releaseBatch()
	return false
}

// advance moves the cursor forward by one message.
func (r *Reader) advance() {
	r.index++
	size := r.batch.sizes[r.index]
	r.payload, r.rest = r.rest[:size], r.rest[size:]
}

// DeliverRun passes the run that begins at the current message to receiver. If that accepts it, DeliverRun advances to the run's last
// message and returns true. If it returns false, the position is unchanged, and the caller must get the message from Message.
func (r *Reader) DeliverRun(receiver RunReceiver) bool {
	if r.inRejectedRun() || !r.nextHasSameTarget() {
		return false
	}

	begin := r.cursor
	r.dropRun()
	r.decodeRun()
	if len(r.run) == 0 {
		return false
	}

	target := r.batch.targetIDs[r.batch.targetIndexes[begin.index]]
	if !receiver.ReceiveRun(target, r.run) {
		r.cursor = begin
		return false
	}
	r.dropRun()
	return true
}

// inRejectedRun reports whether the current message belongs to a run that was decoded but
// rejected.
func (r *Reader) inRejectedRun() bool { return r.index < r.runStart+len(r.run) }

// dropRun releases the current run.
func (r *Reader) dropRun() {
	clear(r.run)
	r.run, r.runStart = r.run[:0], 0
}

// decodeRun decodes a run into r.run, and advances to its last message. If decoding a message fails or panics, the run ends before
// that message. Message decodes it again later, and reports the error.
func (r *Reader) decodeRun() {
	lastDecoded := r.cursor
	r.runStart = lastDecoded.index
	defer func() {
		_ = recover()
		r.cursor = lastDecoded
	}()
	for {
		decode, e, err := r.envelope()
		if err == nil {
			e.Message, err = decode(r.payload)
		}
		if err != nil || IsStop(e.Message) {
			return
		}

		r.run = append(r.run, e)
		lastDecoded = r.cursor
		if len(r.run) == maxRunLength || !r.nextHasSameTarget() {
			return
		}
		r.advance()
	}
}

// nextHasSameTarget reports whether the next message is for the same actor.
func (r *Reader) nextHasSameTarget() bool {
	c, next := &r.batch, r.index+1
	return next < len(c.sizes) && c.typeNumbers[next] != withdrawn && c.targetIndexes[next] == c.targetIndexes[r.index]
}

// IsStop reports whether message stops its recipient. Package remote has to examine such a message, so it is never part of a run.
func IsStop(message any) bool {
	switch message.(type) {
	case *actor.Stop, *actor.PoisonPill:
		return true
	}
	return false
}

// Message returns the current message, and an error if it cannot be delivered. Call it at
// most once per message.
func (r *Reader) Message() (m Message, err error) {
	m = r.batch.message(r.index)
	if r.inRejectedRun() {
		m.Envelope = r.run[r.index-r.runStart]
		return m, nil
	}
	decode, e, err := r.envelope()
	if err != nil {
		return m, err
	}
	e.Message, err = r.types.runDecoder(decode, m.Type, r.payload)
	if err == nil {
		m.Envelope = e
	}
	return m, err
}

// envelope validates the current message's indexes. It returns the decoder for its payload, and an envelope with its sender and metadata.
func (r *Reader) envelope() (decode decoder, e actor.Envelope, err error) {
	b, i := &r.batch, r.index
	typ := int(b.typeNumbers[i]) - 1
	target := int(b.targetIndexes[i])
	sender := int(b.senderNumbers[i]) - 1 // -1 if there is none
	if typ >= len(b.typeNames) || target >= len(b.targetIDs) || sender >= len(b.senderIDs) || b.targetIDs[target] == "" {
		return nil, e, Fault(ErrMalformed, "message has an invalid type (%d), target (%d) or sender (%d) index", typ, target, sender)
	}

	if r.decoders[typ] == nil {
		r.decoders[typ], err = r.types.decoderFor(b.typeNames[typ])
		if err != nil {
			return nil, e, err
		}
	}
	if len(r.metas) > 0 {
		e.Meta = r.metaOf(uint32(i))
	}
	if sender >= 0 {
		if r.senders[sender] == nil {
			r.senders[sender] = actor.NewPID(r.address, b.senderIDs[sender])
		}
		e.Sender = r.senders[sender]
	}
	return r.decoders[typ], e, nil
}

// metaOf returns the metadata of message i, or nil if it has none. Calls must be in increasing order of i.
func (r *Reader) metaOf(i uint32) *actor.Meta {
	for len(r.metas) > 0 && r.metas[0].index < i {
		r.metas = r.metas[1:]
	}
	if len(r.metas) == 0 || r.metas[0].index != i {
		return nil
	}

	received := &r.metas[0]
	meta := &actor.Meta{Method: received.method}
	hasDeadline := received.remaining > 0
	if hasDeadline {
		if r.deadlineBase.IsZero() {
			r.deadlineBase = time.Now()
		}
		meta.Deadline = r.deadlineBase.Add(time.Duration(min(received.remaining, uint64(maxRemaining))))
	}

	switch {
	case len(received.header) < 2: // it has no key with a value
	case hasDeadline:
		meta.Header = headerMap(received.header)
	default: // one-way messages share an equal header, as they do on their sender's node
		if !slices.Equal(received.header, r.flatHeader) {
			r.flatHeader = received.header
			r.header = headerMap(received.header)
		}
		meta.Header = r.header
	}
	return meta
}

// headerMap converts alternating keys and values to a map.
func headerMap(flat []string) map[string]string {
	header := make(map[string]string, len(flat)/2)
	for k := 0; k+1 < len(flat); k += 2 {
		header[flat[k]] = flat[k+1]
	}
	return header
}
