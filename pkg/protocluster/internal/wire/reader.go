package wire

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// runLength is the number of messages for one actor that are decoded before delivery. It
// is large enough to amortize a lock and a wakeup, and small enough for the messages to
// stay in the CPU cache.
const runLength = 64

const maxRemaining = 365 * 24 * time.Hour // longest timeout accepted from a peer

// A Message is one message in a batch.
type Message struct {
	From, To, Type string // actor IDs and type name; empty if absent
	actor.Envelope
}

// message returns the IDs and type name of message i.
func (c *columns) message(i int) Message {
	return Message{From: at(c.senders, c.sender[i]-1), To: at(c.targets, c.target[i]), Type: at(c.types, c.typ[i]-1)}
}

func at(column []string, index uint32) string {
	if index < uint32(len(column)) {
		return column[index]
	}
	return ""
}

// A Reader extracts the messages from one node's batches, which it treats as untrusted.
// Each name is resolved once per batch. A Reader is not safe for concurrent use.
type Reader struct {
	types    *Types
	address  string // the sending node
	batch    columns
	decoders []decoder        // parallel to batch.types
	senders  []*actor.PID     // parallel to batch.senders
	run      []actor.Envelope // decoded messages
	first    int              // index of run[0] in the batch
	began    time.Time        // base time for the batch's deadlines; zero until needed
	cursor
}

// cursor is a position in a batch.
type cursor struct {
	message int    // index of the current message
	payload []byte // belongs to that message
	rest    []byte // the remaining payload
	meta    []meta // metadata of the current and later messages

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
	r.forget()
	err := r.batch.read(raw)
	if err == nil {
		err = r.batch.check()
	}
	if err != nil {
		r.forget()
		return err
	}
	c := &r.batch
	r.rest, r.meta = c.payload, c.meta
	r.decoders = slices.Grow(r.decoders, len(c.types))[:len(c.types)]
	r.senders = slices.Grow(r.senders, len(c.senders))[:len(c.senders)]
	return nil
}

// check returns an error if the columns are inconsistent.
func (c *columns) check() error {
	n, total := len(c.typ), uint64(0)
	if len(c.target) != n || len(c.sender) != n || len(c.size) != n {
		return fmt.Errorf("columns have different lengths: %d, %d, %d and %d", n, len(c.target), len(c.sender), len(c.size))
	}
	for _, size := range c.size {
		total += uint64(size)
	}
	if total != uint64(len(c.payload)) {
		return fmt.Errorf("message sizes add up to %d bytes, but the payload has %d", total, len(c.payload))
	}
	for i := 1; i < len(c.meta); i++ {
		if c.meta[i].message < c.meta[i-1].message {
			return errors.New("metadata is not in message order")
		}
	}
	return nil
}

// forget releases all references to the current batch.
func (r *Reader) forget() {
	r.began = time.Time{}
	clear(r.decoders)
	clear(r.senders)
	r.dropRun()
	r.cursor = cursor{message: -1}
	r.decoders, r.senders = r.decoders[:0], r.senders[:0]
	r.batch.payload = nil
	r.batch.reset()
}

// Len returns the number of messages in the batch, including withdrawn ones.
func (r *Reader) Len() int { return len(r.batch.size) }

// Next advances to the next message. It returns false after the last one.
func (r *Reader) Next() bool {
	for r.message+1 < len(r.batch.size) {
		r.advance()
		if r.batch.typ[r.message] != 0 { // type 0 marks a withdrawn message
			return true
		}
	}
	r.forget()
	return false
}

func (r *Reader) advance() {
	r.message++
	size := r.batch.size[r.message]
	r.payload, r.rest = r.rest[:size], r.rest[size:]
}

// DeliverRun passes the current message and the following messages for the same actor to t,
// and reports whether t accepted them. If it returns false, read the messages one by one
// with Message.
func (r *Reader) DeliverRun(t RunReceiver) bool {
	if r.inRejectedRun() || !r.nextHasSameTarget() {
		return false
	}
	begin := r.cursor
	r.dropRun()
	if r.decodeRun(); len(r.run) == 0 {
		return false
	}
	if !t.ReceiveRun(r.batch.targets[r.batch.target[begin.message]], r.run) {
		r.cursor = begin
		return false
	}
	r.dropRun()
	return true
}

// inRejectedRun reports whether the current message belongs to a run that was decoded but
// rejected.
func (r *Reader) inRejectedRun() bool { return r.message < r.first+len(r.run) }

// dropRun releases the current run.
func (r *Reader) dropRun() {
	clear(r.run)
	r.run, r.first = r.run[:0], 0
}

// decodeRun decodes a run and advances to its last message. A decoding error or panic ends
// the run, and Message reports it later.
func (r *Reader) decodeRun() {
	last := r.cursor
	r.first = last.message
	defer func() {
		_ = recover()
		r.cursor = last
	}()
	for {
		decode, e, err := r.envelope()
		if err == nil {
			e.Message, err = decode(r.payload)
		}
		if err != nil || IsStop(e.Message) {
			return
		}
		r.run, last = append(r.run, e), r.cursor
		if len(r.run) == runLength || !r.nextHasSameTarget() {
			return
		}
		r.advance()
	}
}

// nextHasSameTarget reports whether the next message is for the same actor.
func (r *Reader) nextHasSameTarget() bool {
	c, next := &r.batch, r.message+1
	return next < len(c.size) && c.typ[next] != 0 && c.target[next] == c.target[r.message]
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
	m = r.batch.message(r.message)
	if r.inRejectedRun() {
		m.Envelope = r.run[r.message-r.first]
		return m, nil
	}
	decode, e, err := r.envelope()
	if err != nil {
		return m, err
	}
	e.Message, err = r.types.decode(decode, m.Type, r.payload)
	if err == nil {
		m.Envelope = e
	}
	return m, err
}

// envelope returns the current message's decoder, sender and metadata.
func (r *Reader) envelope() (decode decoder, e actor.Envelope, err error) {
	b, i := &r.batch, r.message
	typ, target, sender := int(b.typ[i])-1, int(b.target[i]), int(b.sender[i])-1
	if typ >= len(b.types) || target >= len(b.targets) || sender >= len(b.senders) || b.targets[target] == "" {
		return nil, e, Fault(ErrMalformed, "message has an invalid type (%d), target (%d) or sender (%d) index", typ, target, sender)
	}
	if r.decoders[typ] == nil {
		r.decoders[typ], err = r.types.decoder(b.types[typ])
		if err != nil {
			return nil, e, err
		}
	}
	if len(r.meta) > 0 {
		e.Meta = r.metaOf(uint32(i))
	}
	if sender >= 0 {
		if r.senders[sender] == nil {
			r.senders[sender] = actor.NewPID(r.address, b.senders[sender])
		}
		e.Sender = r.senders[sender]
	}
	return r.decoders[typ], e, nil
}

// metaOf returns the metadata of message i. Calls must be in increasing order of i.
func (r *Reader) metaOf(i uint32) *actor.Meta {
	for len(r.meta) > 0 && r.meta[0].message < i {
		r.meta = r.meta[1:]
	}
	if len(r.meta) == 0 || r.meta[0].message != i {
		return nil
	}
	m, meta := &r.meta[0], new(actor.Meta)
	meta.Method = m.method
	if m.remaining > 0 {
		if r.began.IsZero() {
			r.began = time.Now()
		}
		meta.Deadline = r.began.Add(time.Duration(min(m.remaining, uint64(maxRemaining))))
	}
	switch {
	case len(m.header) < 2:
	case m.remaining > 0:
		meta.Header = headerOf(m.header)
	default: // one-way messages share an equal header, as they do on their sender's node
		if !slices.Equal(m.header, r.flatHeader) {
			r.flatHeader, r.header = m.header, headerOf(m.header)
		}
		meta.Header = r.header
	}
	return meta
}

func headerOf(flat []string) map[string]string {
	header := make(map[string]string, len(flat)/2)
	for k := 0; k+1 < len(flat); k += 2 {
		header[flat[k]] = flat[k+1]
	}
	return header
}
