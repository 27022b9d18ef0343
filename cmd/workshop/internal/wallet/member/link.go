package main

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"sync/atomic"

	"github.com/hashicorp/consul/api"
)

// A link is a connection to Consul that can be cut. It counts requests, so that a slow or failing
// Consul is never blamed on the learner.
type link struct {
	transport http.Transport
	cut       atomic.Bool
	pending   atomic.Int64
	answers   atomic.Int64
	failures  atomic.Int64
}

func (l *link) dial(address string) (*api.Client, error) {
	return api.NewClient(&api.Config{Address: address, HttpClient: &http.Client{Transport: l}})
}

// RoundTrip implements [http.RoundTripper].
func (l *link) RoundTrip(r *http.Request) (*http.Response, error) {
	l.pending.Add(1)
	defer l.pending.Add(-1)
	response, err := l.fetch(r)
	if err != nil || response.StatusCode >= http.StatusTooManyRequests {
		l.failures.Add(1)
	} else {
		l.answers.Add(1)
	}
	return response, err
}

// fetch returns a response whose body has already arrived.
func (l *link) fetch(r *http.Request) (*http.Response, error) {
	if l.cut.Load() {
		return nil, errors.New("cut off from Consul")
	}
	response, err := l.transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}
