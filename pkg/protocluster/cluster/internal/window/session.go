package window

import (
	"errors"
	"iter"
	"maps"
	"slices"
)

// MaxBatches is the most batches that a session can have in flight. It is part of the wire protocol.
const MaxBatches = 64

// The refusals. The sender keeps a refused message, and all later ones for the same grain.
var (
	ErrFull      = errors.New("window: the grain has no room")
	ErrElsewhere = errors.New("window: the grain is not on this host")
)

// A Header places a batch in its session.
type Header struct {
	Number        uint64 // counts from zero
	OldestUnacked uint64 // the sender had applied the acks of all lower numbers when it made the batch
}

// An Ack lists, in order, what a host has not taken from a batch. An empty one confirms all of the batch.
type Ack []Nack

// A Nack concerns the message with the given index in a batch. If Err is one of the refusals, it also covers the
// grain's later messages in that batch. Any other error rejects that one message for good.
type Nack struct {
	Index int
	Err   error
}

func (e Nack) isRefusal() bool {
	return errors.Is(e.Err, ErrFull) || errors.Is(e.Err, ErrElsewhere)
}

// A Session is what a host remembers about one sender's batches of messages of type M. The zero value expects batch zero.
type Session[M any] struct {
	floor    uint64
	verdicts []Ack              // of the batches from floor on; the next batch is the one after them
	refused  map[string]refusal // by grain; the latest refusal in acks
}

type refusal struct {
	batch uint64
	err   error
}

// Receive returns the ack on a batch, which yields each message with its grain. If the batch is new, Receive offers
// its messages to take, which returns nil, a refusal or the reason for a rejection.
//
// It returns false, and takes nothing, if an earlier batch is missing, or if the sender has already seen the ack.
func (s *Session[M]) Receive(h Header, batch iter.Seq2[string, M], take func(M) error) (Ack, bool) {
	next := s.floor + uint64(len(s.verdicts))
	if s.floor <= h.Number && h.Number < next {
		return s.verdicts[h.Number-s.floor], true
	}
	validFloor := s.floor <= h.OldestUnacked && h.OldestUnacked <= h.Number && h.Number-h.OldestUnacked < MaxBatches
	if h.Number != next || !validFloor {
		return nil, false
	}

	s.raiseFloor(h.OldestUnacked)
	verdict := s.judge(h.Number, batch, take)
	s.verdicts = append(s.verdicts, verdict)
	return verdict, true
}

// Acks returns the acks that the sender may not have applied, and the number of the first one's batch. If the host takes
// no message from now on, they are all that [Sender.ApplyFinalAcks] needs.
func (s *Session[M]) Acks() (floor uint64, verdicts []Ack) {
	return s.floor, slices.Clone(s.verdicts)
}

// raiseFloor forgets the acks that the sender has applied.
func (s *Session[M]) raiseFloor(floor uint64) {
	applied := floor - s.floor
	if applied == 0 {
		return
	}
	clear(s.verdicts[:applied])
	s.floor, s.verdicts = floor, s.verdicts[applied:]
	maps.DeleteFunc(s.refused, func(_ string, r refusal) bool { return r.batch < floor })
}

// judge offers the messages of a new batch to take, except for those that would overtake a refused one.
func (s *Session[M]) judge(number uint64, batch iter.Seq2[string, M], take func(M) error) (verdict Ack) {
	index := -1
	for grain, m := range batch {
		index++
		earlier, refused := s.refused[grain]
		if refused && earlier.batch == number {
			continue
		}

		e := Nack{index, earlier.err}
		if !refused {
			e.Err = take(m)
		}
		if e.Err == nil {
			continue
		}

		verdict = append(verdict, e)
		if e.isRefusal() {
			if s.refused == nil {
				s.refused = make(map[string]refusal)
			}
			s.refused[grain] = refusal{number, e.Err}
		}
	}
	return verdict
}
