package wire

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// maxRunLength is the number of messages for one actor that are decoded before delivery. It
// is large enough to amortize a lock and a wakeup, and small enough for the messages to
// stay in the CPU cache.
const maxRunLength = 64

const maxRemaining = 365 * 24 * time.Hour // longest timeout accepted from a peer

// A Message is one message in a batch.
type Message struct {
	From, To, Type string // actor IDs and type name; empty if absent
	actor.Envelope
}

// message returns the IDs and type name of message i.
func (c *columns) message(i int) Message {
	return Message{From: nameAt(c.senderIDs, c.senderNumbers[i]-1), To: nameAt(c.targetIDs, c.targetIndexes[i]), Type: nameAt(c.typeNames, c.typeNumbers[i]-1)}
}

func nameAt(column []string, index uint32) string {
	if index < uint32(len(column)) {
		return column[index]
	}
	return ""
}

// A Reader extracts the messages from one node's batches, which it treats as untrusted.
// Each name is resolved once per batch. A Reader is not safe for concurrent use.
type Reader struct {
	types        *Types
	address      string // the sending node
	batch        columns
	decoders     []decoder        // parallel to batch.types
	senders      []*actor.PID     // parallel to batch.senders
	run          []actor.Envelope // decoded messages
	runStart     int              // index of run[0] in the batch
	deadlineBase time.Time        // base time for the batch's deadlines; zero until needed
	cursor
}

// cursor is a position in a batch.
type cursor struct {
	index   int           // index of the current message
	payload []byte        // belongs to that message
	rest    []byte        // the remaining payload
	metas   []messageMeta // metadata of the current and later messages

	// These are the header of the latest message that has one and no deadline, as it arrived and as a map.
	flatHeader []string
	header     map[string]string
}

// A RunReceiver receives runs of messages. The result of actor.System.Internal implements it.
type RunReceiver interface {
	// ReceiveRun accepts all of the messages for one actor, or none and returns false.
	ReceiveRun(id string, run []actor.Envelope) bool
}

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
	r.rest, r.metas = c.payload, c.metas
	r.decoders = slices.Grow(r.decoders, len(c.typeNames))[:len(c.typeNames)]
	r.senders = slices.Grow(r.senders, len(c.senderIDs))[:len(c.senderIDs)]
	return nil
}

// check returns an error if the columns are inconsistent.
func (c *columns) check() error {
	n, total := len(c.typeNumbers), uint64(0)
	if len(c.targetIndexes) != n || len(c.senderNumbers) != n || len(c.sizes) != n {
		return fmt.Errorf("columns have different lengths: %d, %d, %d and %d", n, len(c.targetIndexes), len(c.senderNumbers), len(c.sizes))
	}
	for _, size := range c.sizes {
		total += uint64(size)
	}
	if total != uint64(len(c.payload)) {
		return fmt.Errorf("message sizes add up to %d bytes, but the payload has %d", total, len(c.payload))
	}
	for i := 1; i < len(c.metas); i++ {
		if c.metas[i].index < c.metas[i-1].index {
			return errors.New("metadata is not in message order")
		}
	}
	return nil
}

// releaseBatch releases all references to the current batch.
func (r *Reader) releaseBatch() {
	r.deadlineBase = time.Time{}
	clear(r.decoders)
	clear(r.senders)
	r.dropRun()
	r.cursor = cursor{index: -1}
	r.decoders, r.senders = r.decoders[:0], r.senders[:0]
	r.batch.payload = nil
	r.batch.reset()
}

// Len returns the number of messages in the batch, including withdrawn ones.
func (r *Reader) Len() int { return len(r.batch.sizes) }

// Next advances to the next message. It returns false after the last one.
func (r *Reader) Next() bool {
	for r.index+1 < len(r.batch.sizes) {
		r.advance()
		if r.batch.typeNumbers[r.index] != 0 { // type 0 marks a withdrawn message
			return true
		}
	}
	r.releaseBatch()
	return false
}

func (r *Reader) advance() {
	r.index++
	size := r.batch.sizes[r.index]
	r.payload, r.rest = r.rest[:size], r.rest[size:]
}

// DeliverRun passes the current message and the following messages for the same actor to t,
// and reports whether t accepted them. If it returns false, read the messages one by one
// with Message.
func (r *Reader) DeliverRun(receiver RunReceiver) bool {
	if r.inRejectedRun() || !r.nextHasSameTarget() {
		return false
	}
	begin := r.cursor
	r.dropRun()
	if r.decodeRun(); len(r.run) == 0 {
		return false
	}
	if !receiver.ReceiveRun(r.batch.targetIDs[r.batch.targetIndexes[begin.index]], r.run) {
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

// decodeRun decodes a run and advances to its last message. A decoding error or panic ends
// the run, and Message reports it later.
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
		r.run, lastDecoded = append(r.run, e), r.cursor
		if len(r.run) == maxRunLength || !r.nextHasSameTarget() {
			return
		}
		r.advance()
	}
}

// nextHasSameTarget reports whether the next message is for the same actor.
func (r *Reader) nextHasSameTarget() bool {
	c, next := &r.batch, r.index+1
	return next < len(c.sizes) && c.typeNumbers[next] != 0 && c.targetIndexes[next] == c.targetIndexes[r.index]
}

// IsStop reports whether message stops its recipient. It needs special handling, and cannot be part of a run.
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

// envelope returns the current message's decoder, sender and metadata.
func (r *Reader) envelope() (decode decoder, e actor.Envelope, err error) {
	b, i := &r.batch, r.index
	typ, target, sender := int(b.typeNumbers[i])-1, int(b.targetIndexes[i]), int(b.senderNumbers[i])-1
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

// metaOf returns the metadata of message i. Calls must be in increasing order of i.
func (r *Reader) metaOf(i uint32) *actor.Meta {
	for len(r.metas) > 0 && r.metas[0].index < i {
		r.metas = r.metas[1:]
	}
	if len(r.metas) == 0 || r.metas[0].index != i {
		return nil
	}
	received, meta := &r.metas[0], new(actor.Meta)
	meta.Method = received.method
	if received.remaining > 0 {
		if r.deadlineBase.IsZero() {
			r.deadlineBase = time.Now()
		}
		meta.Deadline = r.deadlineBase.Add(time.Duration(min(received.remaining, uint64(maxRemaining))))
	}
	switch {
	case len(received.header) < 2:
	case received.remaining > 0:
		meta.Header = headerMap(received.header)
	default: // one-way messages share an equal header, as they do on their sender's node
		if !slices.Equal(received.header, r.flatHeader) {
			r.flatHeader, r.header = received.header, headerMap(received.header)
		}
		meta.Header = r.header
	}
	return meta
}

func headerMap(flat []string) map[string]string {
	header := make(map[string]string, len(flat)/2)
	for k := 0; k+1 < len(flat); k += 2 {
		header[flat[k]] = flat[k+1]
	}
	return header
}
