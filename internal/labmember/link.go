package labmember

import (
	"errors"
	"net/http"
	"sync/atomic"

	"github.com/hashicorp/consul/api"
)

// A Link is a connection to Consul that can be cut. It counts the requests that fail, so that the learner is never blamed for them.
type Link struct {
	transport http.Transport
	isCut     atomic.Bool
	failures  atomic.Int64
}

// Dial returns a client that uses l.
func (l *Link) Dial(address string) (*api.Client, error) {
	return api.NewClient(&api.Config{Address: address, HttpClient: &http.Client{Transport: l}})
}

// Cut makes all further requests fail.
func (l *Link) Cut() { l.isCut.Store(true) }

// Failures returns the number of requests that have failed.
func (l *Link) Failures() int64 { return l.failures.Load() }

// RoundTrip implements [http.RoundTripper].
func (l *Link) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.isCut.Load() {
		l.failures.Add(1)
		return nil, errors.New("cut off from Consul")
	}

	response, err := l.transport.RoundTrip(r)
	if err != nil || response.StatusCode >= http.StatusTooManyRequests {
		l.failures.Add(1)
	}
	return response, err
}
