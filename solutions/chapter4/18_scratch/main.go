// Command scratch is a member of a wallet cluster. One member at a time owns the wallet, and answers reads from memory.
//
// Start reading at lease.go, which chooses the owner, and then wallet.go.
package main

import (
	"flag"
	"fmt"
	"log"
	"net/http"
	"strconv"
	"time"

	"github.com/hashicorp/consul/api"
)

// callTimeout limits every call to Consul. A member that is cut off gets no error, only silence.
const callTimeout = 2 * time.Second

func main() {
	name := flag.String("name", "n1", "this member's name")
	listen := flag.String("listen", "127.0.0.1:8080", "the address to serve on")
	address := flag.String("consul", "127.0.0.1:8500", "the address of Consul")
	prefix := flag.String("prefix", "wallet/", "the prefix of all keys")
	flag.Parse()

	consul, err := api.NewClient(&api.Config{Address: *address, HttpClient: &http.Client{Timeout: callTimeout}})
	if err != nil {
		log.Fatal(err)
	}
	l := &lease{consul: consul, key: *prefix + "owner", name: *name}
	go l.run()
	wallet := &wallet{lease: l, store: store{consul: consul, key: *prefix + "wallet"}}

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
