package balance_test

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"sync/atomic"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// maxFenced is the number of rejected calls after which a wallet's goroutine is ended.
const maxFenced = 10

var errFenced = errors.New("the store has a newer owner")

// A connection is the [wallet.Store] of one activation. A wallet may load and save again after a rejection, so once
// the store has seen a newer epoch, every call fails.
type connection struct {
	host   *Host
	epoch  int
	cancel context.CancelFunc // stops a wallet that repeats failed calls
	fenced atomic.Int32       // the number of calls that got errFenced
}

// run calls the wallet through f. It returns even if the wallet ignores its context, and never gives up.
func (c *connection) run(f func() error) error {
	err, done := errFenced, make(chan struct{})
	go func() {
		defer story.Done(done)
		err = f()
	}()
	<-done
	return err
}

func (c *connection) call(m method, data []byte) (Response, error) {
	r, err := c.host.link(Request{Member: c.host.name, Epoch: c.epoch, Method: m, Data: data})
	switch {
	case r.Fenced:
		if c.cancel(); c.fenced.Add(1) > maxFenced {
			runtime.Goexit()
		}
		return r, errFenced
	case r.Rejected:
		return r, wallet.ErrRejected
	}
	return r, err
}

func (c *connection) Load(context.Context) (s wallet.State, err error) {
	r, err := c.call(load, nil)
	if err != nil {
		return s, err
	}
	return decode(r.Data)
}

func (c *connection) Save(_ context.Context, next wallet.State) error {
	data, err := json.Marshal(next)
	if err == nil {
		_, err = c.call(save, data)
	}
	return err
}

func decode(data []byte) (s wallet.State, err error) {
	if len(data) > 0 {
		err = json.Unmarshal(data, &s)
	}
	return s, err
}
