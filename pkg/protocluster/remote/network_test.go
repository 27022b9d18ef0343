package remote_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// A DNS query that was lost in a partition takes seconds to time out. A dial that begins
// after the partition must not wait for it.
//
// The test opens no sockets. It runs outside a bubble because package net's resolver has
// global channels.
func TestTCP_DialsDoNotShareLookups(t *testing.T) {
	type partitioned struct{}
	lost, healed := make(chan struct{}), make(chan struct{})
	lose := sync.OnceFunc(func() { close(lost) })
	defer func(r *net.Resolver) { net.DefaultResolver = r }(net.DefaultResolver)
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		if ctx.Value(partitioned{}) == nil {
			return nil, errors.New("a new query")
		}
		lose()
		<-healed
		return nil, errors.New("the lost query")
	}}
	var first sync.WaitGroup
	defer first.Wait()
	defer close(healed)
	first.Go(func() {
		_, _ = remote.TCP{}.Dial(context.WithValue(t.Context(), partitioned{}, true), "member.invalid.:1")
	})
	<-lost

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	// A DNSError keeps only the text of its cause.
	if _, err := (remote.TCP{}).Dial(ctx, "member.invalid.:1"); err == nil || !strings.Contains(err.Error(), "a new query") {
		t.Errorf("the second dial failed with %v, want the result of a new query", err)
	}
}
