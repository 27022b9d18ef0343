package path

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/path/internal/gen/shoppb"
	"github.com/protocluster/workshop/benchmarks/internal/process"
)

// A crowd is a workload in which viewers watch rooms, each over an HTTP/1.1 connection of its own.
type crowd struct {
	members, viewers, rooms int
	lines                   int           // that are said in each room
	bytes                   int           // of each line
	idle                    time.Duration // a multiple of the interval of the heartbeats, unless the run is quick
}

// StreamWorkloads returns the workloads with open streams. They need Linux, for the CPU time and the memory of other processes.
func StreamWorkloads(quick bool) (all []bench.Workload) {
	if !measuresCPU {
		return nil
	}
	for _, row := range []struct {
		name, title           string
		members, lines, bytes int
	}{
		{"1", "one member", 1, 40, 100},
		{"3", "three members", 3, 40, 100},
		{"3-large", "three members, messages of 10 kB", 3, 10, 10_000},
	} {
		c := crowd{members: row.members, viewers: bench.Pick(quick, 200, 10_000), rooms: bench.Pick(quick, 10, 100),
			lines: bench.Pick(quick, 2, row.lines), bytes: row.bytes, idle: time.Duration(bench.Pick(quick, 0, 10)) * time.Second}
		w := bench.Workload{Name: "streams/" + row.name, MaxRounds: 8,
			Title: fmt.Sprintf("%d streams of %d grains, %s", c.viewers, c.rooms, row.title),
			Metrics: []bench.Metric{{Name: "CPU per message", Unit: "ns", LessBetter: true},
				{Name: "resident memory per stream", Unit: "B", LessBetter: true}, {Name: "idle CPU usage", Unit: "%", LessBetter: true}}}
		for _, s := range sides() {
			w.Contenders = append(w.Contenders, bench.Contender{Name: strings.TrimSuffix(s.name, " + pgx"),
				Open: func(context.Context) (*bench.Instance, error) {
					return &bench.Instance{Run: func(ctx context.Context) (bench.Sample, error) { return c.run(ctx, s) }}, nil
				}})
		}
		all = append(all, w)
	}
	return all
}

// run starts new servers, because a process hardly ever returns memory.
func (c crowd) run(ctx context.Context, s side) (_ bench.Sample, err error) {
	dir, err := os.MkdirTemp("", "streams")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	config, err := json.Marshal(settings{Place: filepath.Join(dir, "shop.db"), Kind: shoppb.RoomGrainKind, Anonymous: true})
	if err != nil {
		return nil, err
	}
	a := &audience{crowd: c, client: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: c.rooms}}}
	defer func() {
		a.client.CloseIdleConnections()
		for _, server := range a.servers {
			err = errors.Join(err, server.Stop())
		}
	}()
	for len(a.servers) == 0 || s.clustered && len(a.servers) < c.members {
		p, err := process.Start(ctx, s.serverName(), string(config))
		if err != nil {
			return nil, err
		}
		api, _, _ := strings.Cut(p.Address, " ")
		a.servers = append(a.servers, server{Process: p, api: api})
	}
	ctx, hangUp := context.WithTimeout(ctx, 5*time.Minute)
	defer hangUp()
	return a.measure(ctx)
}

// An audience is the viewers of one run.
type audience struct {
	crowd

	client  *http.Client
	servers []server
	streams []*bufio.Reader
}

func (a *audience) measure(ctx context.Context) (bench.Sample, error) {
	var used []footprint // after each step
	for _, step := range []func(context.Context) error{
		a.say, // activates the rooms
		a.open,
		func(ctx context.Context) error { return pause(ctx, a.idle) },
		a.converse,
	} {
		if err := step(ctx); err != nil {
			return nil, err
		}
		now, err := footprintOf(a.servers)
		if err != nil {
			return nil, err
		}
		used = append(used, now)
	}
	empty, opened, rested, done := used[0], used[1], used[2], used[3]
	return bench.Sample{
		float64(done.cpu-rested.cpu) / float64(a.viewers*a.lines),
		float64(done.resident-empty.resident) / float64(a.viewers),
		100 * float64(rested.cpu-opened.cpu) / float64(max(a.idle, time.Second)),
	}, nil
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// post calls a method of the room for the nth viewer or speaker, and returns the body of the response.
func (a *audience) post(ctx context.Context, n int, method, body string) (io.ReadCloser, error) {
	url := "http://" + a.servers[n%len(a.servers)].api + "/shop.Room/" + method
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {strconv.Itoa(n % a.rooms)}}
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("path: %s: %s", url, response.Status), response.Body.Close())
	}
	return response.Body, nil
}

// inParallel calls f for each number below n, 16 at a time.
func inParallel(n int, f func(i int) error) error {
	var g errgroup.Group
	g.SetLimit(16)
	for i := range n {
		g.Go(func() error { return f(i) })
	}
	return g.Wait()
}

// say says a different line in every room.
func (a *audience) say(ctx context.Context) error {
	return inParallel(a.rooms, func(room int) error {
		body, err := a.post(ctx, room, "Say", fmt.Sprintf(`{"text":"%0*d"}`, a.bytes, room))
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, body)
		return errors.Join(err, body.Close())
	})
}

// open opens the streams, which end with ctx.
func (a *audience) open(ctx context.Context) error {
	a.streams = make([]*bufio.Reader, a.viewers)
	return inParallel(a.viewers, func(i int) error {
		body, err := a.post(ctx, i, "Watch", "{}")
		if err != nil {
			return err
		}
		a.streams[i] = bufio.NewReaderSize(body, a.bytes+512)
		return expectLine(a.streams[i], 1)
	})
}

// converse says each line once all viewers have received the one before, so that no server can combine messages.
func (a *audience) converse(ctx context.Context) error {
	for line := range a.lines {
		if err := a.say(ctx); err != nil {
			return err
		}
		for _, stream := range a.streams {
			if err := expectLine(stream, int64(2+line)); err != nil {
				return err
			}
		}
	}
	return nil
}

// expectLine reads the next message of stream, which must have the given number.
func expectLine(stream *bufio.Reader, number int64) error {
	for {
		text, err := stream.ReadSlice('\n')
		if err != nil {
			return err
		}
		if isHeartbeat := len(text) <= len(":\n"); isHeartbeat {
			continue
		}
		if _, rest, _ := bytes.Cut(text, []byte(`"number":`)); leadingNumber(rest) != number {
			return fmt.Errorf("path: a viewer got %q instead of line %d", text, number)
		}
		return nil
	}
}

// A footprint is what some servers have used so far.
type footprint struct {
	cpu      time.Duration
	resident int64 // bytes
}

func footprintOf(servers []server) (sum footprint, err error) {
	for _, s := range servers {
		used, err := readStat(strconv.Itoa(s.Pid()))
		if err != nil {
			return sum, err
		}
		sum.cpu, sum.resident = sum.cpu+used.own, sum.resident+used.resident
	}
	return sum, nil
}
