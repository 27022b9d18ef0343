package balance_test

import (
	"errors"
	"fmt"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

var errStore = errors.New("the store is unavailable")

// A Request is a member's call to the clock or the store.
type Request struct {
	Member string
	Epoch  int
	Method method
	Data   []byte
}

// A Response answers a [Request].
type Response struct {
	Now      time.Duration
	Data     []byte
	Rejected bool // by Accept
	Fenced   bool // the store has seen a newer epoch
}

// A store holds the wallet's state.
type store struct {
	data     []byte
	epoch    int // the highest in any call to Fence
	calls    int
	byAccept int // the saves that Accept has rejected
	byToken  int // those that it has allowed, and the fencing token has rejected
	failNext bool
	reading  bool   // a member is handling a request for the balance
	hold     func() // if not nil, the next write waits for it
}

// Call serves a member's request.
func (w *World) Call(r Request, response *Response) (err error) {
	var hold func()
	if r.Method == save || r.Method == fence {
		w.locked(func() { hold, w.store.hold = w.store.hold, nil })
	}
	if hold != nil {
		hold()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if response.Now = w.now; r.Method == clock {
		return nil
	}
	e, row := story.Message(r.Member, "store", string(r.Method)), ""
	if next, err := decode(r.Data); err == nil && r.Method == save {
		e.Text += fmt.Sprint(" with balance ", next.Balance)
	}
	if err = w.store.serve(r, response); err != nil {
		e.Text, e.Failed = e.Text+", which fails", true
	} else if response.Rejected {
		e.Text, e.Failed = e.Text+", which Accept rejects", true
	} else if response.Fenced {
		e.Text, e.Failed = e.Text+", which the fencing token rejects", true
	}
	if e.Failed || w.store.reading {
		row = fmt.Sprintf("%s calls %s", r.Member, e.Text)
	}
	w.record(e, row)
	return err
}

func (st *store) serve(r Request, response *Response) error {
	if st.calls++; st.failNext {
		st.failNext = false
		return errStore
	}
	switch {
	case r.Method == save:
		return st.save(r, response)
	case r.Epoch < st.epoch:
		response.Fenced = true
	case r.Method == fence:
		st.epoch = r.Epoch
	default:
		response.Data = st.data
	}
	return nil
}

// save lets the learner's Accept judge first. The fencing token is a backstop.
func (st *store) save(r Request, response *Response) error {
	stored, storedErr := decode(st.data)
	next, nextErr := decode(r.Data)
	if err := errors.Join(storedErr, nextErr); err != nil {
		return err
	}
	switch {
	case !wallet.Accept(stored, next):
		response.Rejected = true
		st.byAccept++
	case r.Epoch < st.epoch:
		response.Fenced = true
		st.byToken++
	default:
		st.data = r.Data
	}
	return nil
}
