package path

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"

	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/pubsub"
)

// numberedLine returns a message that is 100 bytes of JSON in a stream.
func numberedLine(number int) *shoppb.Line {
	return &shoppb.Line{Number: int32(number), Text: "One of many lines, which a reader receives as fast as they are sent"}
}

// export reads streams of JSON lines over HTTP, one at a time.
type export struct{ lines int }

func (e export) job(l *lab, handler http.Handler) job {
	api := httptest.NewServer(handler)
	l.onClose(func() error {
		api.Close()
		return nil
	})
	reader := &audience{rooms: 1, client: api.Client(), servers: []server{{api: api.Listener.Addr().String()}}}
	return job{units: e.lines, step: func(ctx context.Context) error {
		body, err := reader.post(ctx, 0, "Watch", "{}")
		if err != nil {
			return err
		}
		defer body.Close()
		stream := bufio.NewReader(body)
		for i := range int64(e.lines) {
			if err := expectLine(stream, 1+i); err != nil {
				return err
			}
		}
		_, err = io.Copy(io.Discard, stream) // so that the connection is reused
		return err
	}}
}

// An archive is a room whose Watch is the producer of docs/guides/streams.md. Its other method is never called.
type archive struct {
	shoppb.RoomGrain

	lines int
}

func (a archive) Watch(_ grain.Context, _ *shoppb.WatchRequest, stream *grain.Stream[*shoppb.Line]) error {
	go func() { // ends with the stream
		for i := range a.lines {
			if stream.Wait(context.Background()) != nil || stream.Send(numberedLine(1+i)) != nil {
				return
			}
		}
		stream.Close(nil)
	}()
	return nil
}

func (e export) library(ctx context.Context, l *lab) (job, error) {
	kind := shoppb.NewRoomKind(func() shoppb.RoomGrain { return archive{lines: e.lines} })
	node, err := l.join(ctx, kind)
	if err != nil {
		return job{}, err
	}
	handler, err := gateway.NewHandler(node, []cluster.Kind{kind}, gateway.Limits{})
	if err != nil {
		return job{}, err
	}
	return e.job(l, handler), nil
}

func (e export) plain(_ context.Context, l *lab) (job, error) {
	type result struct {
		Result *shoppb.Line `json:"result"`
	}
	return e.job(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		encoder := json.NewEncoder(w)
		for i := range e.lines {
			if encoder.Encode(result{numberedLine(1 + i)}) != nil {
				return
			}
		}
	})), nil
}

// fanOut publishes a burst of messages in each step, and waits until every subscriber has received them.
type fanOut struct {
	subscribers, burst int
	padding            int  // the bytes that are added to each message
	remote             bool // the library's subscribers are on a second member
}

// A subscriber checks the order of its messages.
type subscriber struct {
	burst     int32
	received  int32
	misplaced bool
	reports   chan<- bool // receives misplaced at the end of each burst; has room for all subscribers
}

func (s *subscriber) take(line *shoppb.Line) {
	s.received++
	s.misplaced = s.misplaced || line.GetNumber() != s.received
	if line.GetNumber()%s.burst == 0 {
		s.reports <- s.misplaced
	}
}

func (s *subscriber) Receive(ctx actor.Context) {
	if line, ok := ctx.Message().(*shoppb.Line); ok {
		s.take(line)
	}
}

func (f fanOut) job(reports <-chan bool, publish func(ctx context.Context, line *shoppb.Line) error) job {
	published, padding := 0, strings.Repeat(" ", f.padding)
	return job{units: f.subscribers * f.burst, step: func(ctx context.Context) error {
		for range f.burst {
			published++
			line := numberedLine(published)
			line.Text += padding
			if err := publish(ctx, line); err != nil {
				return err
			}
		}
		for range f.subscribers {
			select {
			case misplaced := <-reports:
				if misplaced {
					return errors.New("path: a publication was lost or reordered")
				}
			case <-ctx.Done():
				return fmt.Errorf("path: a subscriber did not receive the last publication: %w", context.Cause(ctx))
			}
		}
		return nil
	}}
}

func (f fanOut) library(ctx context.Context, l *lab) (job, error) {
	const kind, topic = "subscriber", "lines"
	reports := make(chan bool, f.subscribers)
	props := actor.PropsFromProducer(func() actor.Actor { return &subscriber{burst: int32(f.burst), reports: reports} })
	kinds := []cluster.Kind{pubsub.Kind(), cluster.NewKind(kind, props)}
	if f.remote {
		if _, err := l.join(ctx, kinds[1]); err != nil {
			return job{}, err
		}
		kinds = kinds[:1]
	}
	node, err := l.join(ctx, kinds...)
	if err != nil {
		return job{}, err
	}
	err = inParallel(f.subscribers, func(i int) error {
		return pubsub.SubscribeIdentity(ctx, node, topic, cluster.Identity{Kind: kind, Identity: strconv.Itoa(i)})
	})
	return f.job(reports, func(ctx context.Context, line *shoppb.Line) error { return pubsub.Publish(ctx, node, topic, line) }), err
}

func (f fanOut) plain(_ context.Context, l *lab) (job, error) {
	reports := make(chan bool, f.subscribers)
	channels := make([]chan *shoppb.Line, f.subscribers)
	var reading sync.WaitGroup
	for i := range channels {
		channels[i] = make(chan *shoppb.Line, 64)
		reading.Go(func() {
			s := subscriber{burst: int32(f.burst), reports: reports}
			for line := range channels[i] {
				s.take(line)
			}
		})
	}
	l.onClose(func() error {
		for _, c := range channels {
			close(c)
		}
		reading.Wait()
		return nil
	})
	return f.job(reports, func(_ context.Context, line *shoppb.Line) error {
		for _, c := range channels {
			c <- line
		}
		return nil
	}), nil
}
