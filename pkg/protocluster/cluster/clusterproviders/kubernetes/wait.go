package kubernetes

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/fnv"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	// waitTime is how long Wait blocks if nothing changes.
	waitTime = 45 * time.Second
	// waitSlack allows for network and server delays beyond waitTime.
	waitSlack = 5 * time.Second
	// minWatch is the minimum plausible duration of an idle watch.
	minWatch = time.Second
)

var errEnded = errors.New("the API server ended the watch immediately")

// revision hashes the state that Wait compares. A hash has no order, so it stays correct
// if resource versions go backward after a restore.
func revision(n uint64, data ...byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(binary.BigEndian.AppendUint64(nil, n)) // writing to a hash never fails
	_, _ = h.Write(data)
	return h.Sum64()
}

// Wait implements [cluster.Store].
func (s *store) Wait(ctx context.Context, since cluster.Record) error {
	err := s.pace.Begin(ctx)
	if err == nil {
		err = s.wait(ctx, since.Revision)
		s.pace.End(err)
	}
	if err != nil {
		return s.failed("watch "+s.view+" and "+s.join, err)
	}
	return nil
}

// wait starts watching both ConfigMaps before it reads them. That way it misses no
// change, and needs no starting version, which the API server might have compacted.
func (s *store) wait(ctx context.Context, since uint64) error {
	begin := time.Now()
	bounded, cancel := context.WithTimeout(ctx, waitTime+waitSlack)
	events := make(chan event)
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	for _, name := range []string{s.view, s.join} {
		watching.Go(func() { s.api.watch(bounded, name, waitTime, events) })
	}
	for begun := 0; begun < 2; {
		e, err := next(bounded, events, nil)
		if err = cmp.Or(err, e.err); err != nil {
			return err
		}
		if e.Type == "" {
			begun++
		}
	}
	now, err := s.snapshot(bounded)
	if err != nil {
		return err
	}
	s.sweep(bounded, now.join)
	for ended := 0; ended < 2 && s.record(now).Revision == since; {
		e, err := next(bounded, events, time.After(s.untilExpiry()))
		if err == nil {
			err = e.err
		}
		switch {
		case errors.Is(err, io.EOF):
			ended++
		case err != nil && ctx.Err() == nil && bounded.Err() != nil:
			return nil // the wait ended without a change
		case err != nil:
			return err
		case e.name != "":
			if err := now.take(e, s.view); err != nil {
				return err
			}
		}
		if ended > 0 && time.Since(begin) < minWatch {
			return errEnded
		}
	}
	return nil
}

// next returns the next event, or a zero event if lapse fires first.
func next(ctx context.Context, events <-chan event, untilExpiry <-chan time.Time) (event, error) {
	select {
	case e := <-events:
		return e, nil
	case <-untilExpiry:
		return event{}, nil
	case <-ctx.Done():
		return event{}, ctx.Err()
	}
}

// take applies an event to f, unless the event is older than f.
func (f *folder) take(e event, view string) error {
	if e.Type == "ERROR" {
		refusal := new(statusError)
		if err := json.Unmarshal(e.Object, refusal); err != nil {
			return errUnexpectedResponse
		}
		if refusal.Code == http.StatusGone { // events were missed
			f.view, f.join = new(configMap), new(configMap)
			return nil
		}
		return refusal
	}
	m := new(configMap)
	if json.Unmarshal(e.Object, m) != nil || m.check() != nil {
		return errUnexpectedResponse
	}
	of := &f.join
	if e.name == view {
		of = &f.view
	}
	if m.version <= (*of).version {
		return nil
	}
	if e.Type == "DELETED" {
		m = new(configMap)
	}
	*of = m
	return nil
}
