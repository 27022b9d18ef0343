package main

import (
	"errors"
	"sync"
)

var errNotOwner = errors.New("this member doesn't own the wallet")

// A wallet serves requests from the owner's memory. Its methods are safe for concurrent use.
type wallet struct {
	lease *lease
	store store

	mu      sync.Mutex // held for a whole request, so that the wallet does one thing at a time, like an actor
	state   state
	session string // under which state was loaded; "" if it may differ from the stored one
}

func (w *wallet) balance() (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	err := w.prepare()
	return w.state.Balance, err
}

// deposit adds amount, unless the deposit with that id has counted already. It returns the balance once that is saved.
func (w *wallet) deposit(id string, amount int) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.prepare(); err != nil {
		return 0, err
	}
	if w.state.Deposits[id] {
		return w.state.Balance, nil
	}
	w.state.Balance += amount
	w.state.Deposits[id] = true
	if err := w.store.save(&w.state); err != nil {
		w.session = "" // the write may have been applied, or may still be
		return 0, err
	}
	return w.state.Balance, nil
}

// prepare returns nil if this member may serve w.state now. It loads the wallet first if necessary.
func (w *wallet) prepare() error {
	session, valid := w.lease.check()
	if !valid {
		return errNotOwner
	}
	if w.session == session {
		return nil
	}
	if err := w.takeOver(); err != nil {
		return err
	}
	w.session = session
	return w.prepare() // the calls may have outlasted the lease
}

// takeOver loads the wallet and writes it back. That is the fence: it changes the key's index, so a write that is still
// on its way will fail.
func (w *wallet) takeOver() error {
	loaded, err := w.store.load()
	if err != nil {
		return err
	}
	loaded.Takeovers++ // Consul keeps the index if a write changes nothing
	if err := w.store.save(&loaded); err != nil {
		return err
	}
	w.state = loaded
	return nil
}
