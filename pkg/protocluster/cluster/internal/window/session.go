package window

import (
	"errors"
	"iter"
	"maps"
	"slices"
)

// A Session is what a host remembers about the batches of one sender, whose messages have the type M. It lets the host take each
// message once and in order, although the sender repeats batches, and sends more before it has seen the acks. The Receiver of package
// oneway has a Session for each sending node, and passes each batch to [Session.Receive]. The zero value expects batch zero.
//
// Suppose that batches 7 and 8 both have messages for one grain, which is full when batch 7 arrives. The session refuses the grain's
// messages in batch 8 too, even if the grain has room by then, because they would overtake those of batch 7. It takes the grain's
// messages again from a batch whose header shows that the sender has seen both refusals.
type Session[M any] struct {
	oldestUnacked uint64             // from the header of the latest batch; the acks of lower numbers are forgotten
	acks          []Ack              // the acks of the batches from oldestUnacked on, kept to answer repeats
	refused       map[string]refusal // by grain, its latest refusal in acks
}

// A refusal records in which batch a grain was refused, and why.
type refusal struct {
	batch uint64
	err   error
}

// MaxBatches is the most batches that a session can have in flight. It is part of the wire protocol.
const MaxBatches = 64

// These errors are the refusals. The sender keeps a refused message, and all later ones for the same grain.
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

// A Nack says that the host has not taken the message with the given index in a batch. If Err is one of the refusals, the nack also
// covers the grain's later messages in that batch. Any other error rejects that one message for good.
type Nack struct {
	Index int
	Err   error
}

func (n Nack) isRefusal() bool {
	return errors.Is(n.Err, ErrFull) || errors.Is(n.Err, ErrElsewhere)
}

// Receive returns the ack of a batch, which yields each message with its grain. If the batch is new, Receive offers
// its messages to take, which returns nil, a refusal or the reason for a rejection. A repeated batch gets its first ack again.
//
// Receive returns false, and takes nothing, if an earlier batch is missing, or if the sender has already seen the ack.
func (s *Session[M]) Receive(h Header, batch iter.Seq2[string, M], take func(M) error) (Ack, bool) {
	next := s.oldestUnacked + uint64(len(s.acks))
	isRepeat := s.oldestUnacked <= h.Number && h.Number < next
	if isRepeat {
		return s.acks[h.Number-s.oldestUnacked], true
	}

	// A correct sender never goes back to an ack that it has applied, and has at most MaxBatches in flight.
	isValid := s.oldestUnacked <= h.OldestUnacked && h.OldestUnacked <= h.Number && h.Number-h.OldestUnacked < MaxBatches
	if h.Number != next || !isValid {
		return nil, false
	}

	s.forgetBefore(h.OldestUnacked)
	ack := s.offer(h.Number, batch, take)
	s.acks = append(s.acks, ack)
	return ack, true
}

// Acks returns the acks that the sender may not have applied, and the number of the first one's batch. If the host takes
// no message from now on, they are the final acks that [Sender.ApplyFinalAcks] needs.
func (s *Session[M]) Acks() (first uint64, acks []Ack) {
	return s.oldestUnacked, slices.Clone(s.acks)
}

// forgetBefore forgets the acks and refusals of the batches below number, because the sender has applied them.
func (s *Session[M]) forgetBefore(number uint64) {
	applied := number - s.oldestUnacked
	if applied == 0 {
		return
	}
	clear(s.acks[:applied])
	s.acks = s.acks[applied:]
	s.oldestUnacked = number
	maps.DeleteFunc(s.refused, func(_ string, r refusal) bool { return r.batch < number })
}

// offer passes the messages of a new batch to take, except for those that would overtake a refused one, and returns the ack.
func (s *Session[M]) offer(number uint64, batch iter.Seq2[string, M], take func(M) error) (ack Ack) {
	index := -1
	for grain, m := range batch {
		index++
		earlier, refused := s.refused[grain]
		if refused && earlier.batch == number {
			continue // the grain's earlier nack in this batch covers the message
		}

		nack := Nack{index, earlier.err} // a refusal from an earlier batch is repeated
		if !refused {
			nack.Err = take(m)
		}
		if nack.Err == nil {
			continue
		}

		ack = append(ack, nack)
		if nack.isRefusal() {
			if s.refused == nil {
				s.refused = make(map[string]refusal)
			}
			s.refused[grain] = refusal{number, nack.Err}
		}
	}
	return ack
}
