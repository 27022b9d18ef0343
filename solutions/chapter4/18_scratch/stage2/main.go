// Command stage2 passes the first two stages of From scratch. The member that holds a lock answers reads from memory. It has no lease,
// so it keeps doing that while it is cut off from Consul.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
)

func main() {
	name := flag.String("name", "n1", "this member's name")
	listen := flag.String("listen", "127.0.0.1:8080", "the address to serve on")
	address := flag.String("consul", "127.0.0.1:8500", "the address of Consul")
	prefix := flag.String("prefix", "wallet/", "the prefix of all keys")
	flag.Parse()

	consul, err := api.NewClient(&api.Config{Address: *address, HttpClient: &http.Client{Timeout: 2 * time.Second}})
	if err != nil {
		log.Fatal(err)
	}
	wallet := &wallet{consul: consul, key: *prefix + "wallet"}
	go func() {
		for ; ; time.Sleep(heartbeatInterval) {
			log.Print(wallet.campaign(*prefix+"owner", *name))
		}
	}()

	http.HandleFunc("GET /balance", func(w http.ResponseWriter, _ *http.Request) {
		balance, err := wallet.balance()
		reply(w, balance, err)
	})
	http.HandleFunc("POST /deposit", func(w http.ResponseWriter, r *http.Request) {
		amount, err := strconv.Atoi(r.FormValue("amount"))
		if err != nil {
			http.Error(w, "the amount must be a number", http.StatusBadRequest)
			return
		}
		balance, err := wallet.deposit(r.FormValue("id"), amount)
		reply(w, balance, err)
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

// reply sends the balance, or a 503 that makes the client retry.
func reply(w http.ResponseWriter, balance int, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, balance)
}

const heartbeatInterval = 250 * time.Millisecond

var errNotOwner = errors.New("this member doesn't own the wallet")

// A state is the wallet as it is stored. One write saves all of it, so the balance and the ids always agree.
type state struct {
	Balance  int
	Deposits map[string]bool // the ids of those that have counted

	index uint64 // the key's ModifyIndex when this state was loaded; 0 if there was no key
}

// A wallet is one key in Consul, and the owner's copy of its balance.
type wallet struct {
	consul *api.Client
	key    string
	owns   atomic.Bool

	mu     sync.Mutex // held for a whole request
	cached *int       // nil if the balance must be loaded
}

// campaign creates a session, acquires the lock, and keeps the session alive. It returns why it can't continue.
func (w *wallet) campaign(lock, name string) error {
	defer w.owns.Store(false)
	session, _, err := w.consul.Session().Create(&api.SessionEntry{Name: name, TTL: "10s", LockDelay: time.Millisecond}, nil)
	if err != nil {
		return err
	}
	for ; ; time.Sleep(heartbeatInterval) {
		entry, _, err := w.consul.Session().Renew(session, nil)
		if err == nil && entry == nil {
			return errors.New("the session has ended")
		}
		if w.owns.Load() {
			continue
		}
		if acquired, _, _ := w.consul.KV().Acquire(&api.KVPair{Key: lock, Session: session}, nil); acquired {
			w.mu.Lock()
			w.cached = nil // another member may have been the owner in the meantime
			w.mu.Unlock()
			w.owns.Store(true)
		}
	}
}

func (w *wallet) balance() (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.owns.Load() {
		return 0, errNotOwner
	}
	if w.cached == nil {
		s, err := w.load()
		if err != nil {
			return 0, err
		}
		w.cached = &s.Balance
	}
	return *w.cached, nil
}

func (w *wallet) deposit(id string, amount int) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.owns.Load() {
		return 0, errNotOwner
	}
	w.cached = nil // after an error, the write may or may not have been applied
	s, err := w.load()
	if err != nil {
		return 0, err
	}
	balance, err := w.add(s, id, amount)
	if err == nil {
		w.cached = &balance
	}
	return balance, err
}

func (w *wallet) load() (state, error) {
	loaded := state{Deposits: map[string]bool{}}
	pair, _, err := w.consul.KV().Get(w.key, &api.QueryOptions{RequireConsistent: true})
	if err != nil || pair == nil {
		return loaded, err
	}
	loaded.index = pair.ModifyIndex
	err = json.Unmarshal(pair.Value, &loaded)
	return loaded, err
}

// add saves s with one more deposit, unless the key has changed since s was loaded. It returns the new balance.
func (w *wallet) add(s state, id string, amount int) (int, error) {
	if s.Deposits[id] {
		return s.Balance, nil
	}
	s.Balance += amount
	s.Deposits[id] = true
	value, err := json.Marshal(s)
	if err != nil {
		return 0, err
	}
	swapped, _, err := w.consul.KV().CAS(&api.KVPair{Key: w.key, Value: value, ModifyIndex: s.index}, nil)
	if err == nil && !swapped {
		err = errors.New("the wallet has changed since it was loaded")
	}
	return s.Balance, err
}
