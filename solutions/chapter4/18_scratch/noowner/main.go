// Command noowner passes every stage of From scratch without a session, a lock or an owner. Any member may answer from a copy that is
// less than a second old, and every deposit waits for the older copies to expire before it is acknowledged.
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
	"time"

	"github.com/hashicorp/consul/api"
)

func main() {
	flag.String("name", "n1", "this member's name")
	listen := flag.String("listen", "127.0.0.1:8080", "the address to serve on")
	address := flag.String("consul", "127.0.0.1:8500", "the address of Consul")
	prefix := flag.String("prefix", "wallet/", "the prefix of all keys")
	flag.Parse()

	consul, err := api.NewClient(&api.Config{Address: *address, HttpClient: &http.Client{Timeout: 2 * time.Second}})
	if err != nil {
		log.Fatal(err)
	}
	wallet := &wallet{consul: consul, key: *prefix + "wallet"}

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

// maxAge is how long a copy of the balance may be used, counted from when its load was sent.
const maxAge = time.Second

// A state is the wallet as it is stored. One write saves all of it, so the balance and the ids always agree.
type state struct {
	Balance  int
	Deposits map[string]bool // the ids of those that have counted

	index uint64 // the key's ModifyIndex when this state was loaded; 0 if there was no key
}

// A wallet is one key in Consul, and this member's copy of its balance.
type wallet struct {
	consul *api.Client
	key    string

	mu     sync.Mutex // held for a whole read
	cached int
	expiry time.Time // of cached
}

func (w *wallet) balance() (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if sent := time.Now(); !sent.Before(w.expiry) {
		s, err := w.load()
		if err != nil {
			return 0, err
		}
		// A slow load is still right for this request, which began before it.
		w.cached, w.expiry = s.Balance, sent.Add(maxAge)
	}
	return w.cached, nil
}

func (w *wallet) deposit(id string, amount int) (int, error) {
	s, err := w.load()
	if err != nil {
		return 0, err
	}
	balance, err := w.add(s, id, amount)
	if err == nil {
		// A repeated deposit waits too. It may have been saved only just now.
		time.Sleep(maxAge)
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
