// Command scratch is the exercise From scratch: a whole member of a wallet cluster. CONTRACT.md says what it must do.
package main

import (
	"flag"
	"log"
	"net/http"
)

func main() {
	name := flag.String("name", "n1", "this member's name")
	listen := flag.String("listen", "127.0.0.1:8080", "the address to serve on")
	address := flag.String("consul", "127.0.0.1:8500", "the address of Consul")
	prefix := flag.String("prefix", "wallet/", "the prefix of all keys")
	flag.Parse()
	log.Printf("%s listens on %s, and keeps its keys under %s in the Consul at %s", *name, *listen, *prefix, *address)

	http.HandleFunc("GET /balance", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	http.HandleFunc("POST /deposit", func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable) // see r.FormValue("id") and r.FormValue("amount")
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}
