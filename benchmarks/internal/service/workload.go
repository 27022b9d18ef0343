package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

const (
	callers  = 64
	accounts = 16 // per caller
)

// Workloads returns one workload for each available database.
func Workloads(quick bool) []bench.Workload {
	requests := bench.Pick(quick, 5, 100) // per caller
	var all []bench.Workload
	for _, s := range stores() {
		all = append(all, bench.Workload{
			Name: "service/" + s.name, Title: fmt.Sprintf("HTTP service with %s, %d callers", s.title, callers),
			Metrics: []bench.Metric{{Unit: "/s"}, {Name: "p99 latency", Unit: "ns", LessBetter: true}},
			Contenders: []bench.Contender{
				contender(bench.Protocluster, requests, s, withGrains),
				contender(plainSQL, requests, s, withSQL),
			},
		})
	}
	return all
}

// deposit adds to an account and returns the new balance once the change is durable.
type deposit func(ctx context.Context, account string, cents int64) (balance int64, err error)

// An opener connects to the database at place. end closes the connection.
type opener func(ctx context.Context, s store, place string) (pay deposit, end func() error, err error)

// contender returns a contender that serves open's deposit function over HTTP and sends
// requests to it.
func contender(name string, requests int, s store, open opener) bench.Contender {
	return bench.Contender{Name: name, Open: func(ctx context.Context) (*bench.Instance, error) {
		place, release, err := s.open(ctx)
		if err != nil {
			return nil, err
		}
		pay, end, err := open(ctx, s, place)
		if err != nil {
			return nil, errors.Join(err, release())
		}
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return nil, errors.Join(err, end(), release())
		}
		server := &http.Server{Handler: pay, ReadHeaderTimeout: time.Minute}
		go func() { _ = server.Serve(l) }() // returns after Close
		client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: callers}}
		c := &customers{url: "http://" + l.Addr().String() + "/", client: client}
		return &bench.Instance{
			Run: func(ctx context.Context) (bench.Sample, error) { return c.run(ctx, requests) },
			Close: func() error {
				c.client.CloseIdleConnections()
				return errors.Join(server.Close(), end(), release())
			},
		}, nil
	}}
}

// ServeHTTP handles requests such as "POST /ada?cents=5" and responds with the new
// balance.
func (d deposit) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	cents, err := strconv.ParseInt(r.URL.Query().Get("cents"), 10, 64)
	if err != nil {
		http.Error(w, "cents must be an integer", http.StatusBadRequest)
		return
	}
	balance, err := d(r.Context(), strings.TrimPrefix(r.URL.Path, "/"), cents)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = io.WriteString(w, strconv.FormatInt(balance, 10)) // fails only if the client has disconnected
}

// customers deposit into their own accounts and track the expected balances.
type customers struct {
	url     string
	client  *http.Client
	balance [callers][accounts]int64
}

func (c *customers) run(ctx context.Context, requests int) (bench.Sample, error) {
	times, err := bench.Callers(ctx, callers, requests, func(ctx context.Context, caller, i int) error {
		account := i % accounts
		balance, err := c.pay(ctx, fmt.Sprintf("%d-%d", caller, account))
		c.balance[caller][account]++
		if err == nil && balance != c.balance[caller][account] {
			err = fmt.Errorf("service: balance is %d, want %d", balance, c.balance[caller][account])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return bench.Sample{times.Rate(), times.Percentile(99)}, nil
}

func (c *customers) pay(ctx context.Context, account string) (balance int64, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url+account+"?cents=1", nil)
	if err != nil {
		return 0, err
	}
	response, err := c.client.Do(r)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("service: %s: %s", response.Status, text)
	}
	return strconv.ParseInt(string(text), 10, 64)
}
