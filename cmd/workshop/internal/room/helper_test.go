package room_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
)

const at = "192.0.2.1:7777" // the room's address as seen by learners

// workshop returns a course with two exercises, each with known misconceptions.
func workshop(t *testing.T) *course.Course {
	t.Helper()
	exercises := []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "The first.", Minutes: 10, Level: "core", Tests: []string{"TestOne"}},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "The second.", Minutes: 20, Level: "core", Tests: []string{"TestTwo"}},
	}
	const wrong = "exercises_test/testdata/wrong/chapter9/"
	root := fixture.Workshop(t, exercises, map[string]string{
		wrong + "01_one/misconceptions.md": fixture.Misconception("any-list", "`[]any` will do.", "will it?") +
			fixture.Misconception("no-lock", "`i++` will do.", "will it?"),
		wrong + "02_two/misconceptions.md": fixture.Misconception("no-end", "`for {}` will do.", "will it?"),
	})
	c, err := course.Load(root)
	require.NoError(t, err)
	return c
}

func open(t *testing.T, c *course.Course) *room.Room {
	t.Helper()
	r, err := room.Open(c)
	require.NoError(t, err)
	return r
}

// word returns the room's join code.
func word(r *room.Room) string { return strings.Fields(r.Line())[4] }

// record returns a record from the learner with the given number, modified by change.
func record(r *room.Room, number int, change func(*room.Record)) room.Record {
	sent := room.Record{Word: word(r), ID: fmt.Sprintf("%016x", number), Sign: fmt.Sprintf("seat %d", number),
		Exercise: "9.1", State: room.Working}
	if change != nil {
		change(&sent)
	}
	return sent
}

// post sends body to the room from the given IP address and returns the response.
func post(t *testing.T, r *room.Room, from string, body any) (status int, answer room.Reply) {
	t.Helper()
	text, ok := body.(string)
	if !ok {
		encoded, err := json.Marshal(body)
		require.NoError(t, err)
		text = string(encoded)
	}
	q := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+at+"/learner", strings.NewReader(text))
	q.RemoteAddr = from + ":40000"
	w := httptest.NewRecorder()
	r.ServeHTTP(w, q)
	if w.Code == http.StatusOK {
		require.NoError(t, json.Unmarshal(w.Body.Bytes(), &answer))
	}
	return w.Code, answer
}

// send posts a record and requires that the room accepts it.
func send(t *testing.T, r *room.Room, number int, change func(*room.Record)) room.Reply {
	t.Helper()
	status, answer := post(t, r, "192.0.2.9", record(r, number, change))
	require.Equal(t, http.StatusOK, status)
	return answer
}

var (
	tags   = regexp.MustCompile(`<[^>]*>`)
	blanks = regexp.MustCompile(`\s+`)
)

// page returns the text of the instructor's page.
func page(t *testing.T, r *room.Room) string {
	t.Helper()
	w := httptest.NewRecorder()
	q := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:7777/view", nil)
	q.RemoteAddr = "127.0.0.1:40000"
	r.ServeHTTP(w, q)
	require.Equal(t, http.StatusOK, w.Code)
	return strings.TrimSpace(blanks.ReplaceAllString(tags.ReplaceAllString(w.Body.String(), " "), " "))
}

// network is an in-memory network that leads to one room and can go down. It implements
// net.Listener.
type network struct {
	calls chan net.Conn
	over  chan struct{}
	close func()
	dials atomic.Int32
	away  atomic.Bool

	others map[string]*network // keyed by address

	mu   sync.Mutex
	open []net.Conn // guarded by mu
}

func newNetwork() *network {
	n := &network{calls: make(chan net.Conn), over: make(chan struct{})}
	n.close = sync.OnceFunc(func() { close(n.over) })
	return n
}

func (n *network) client() *room.Client { return room.NewClient(&http.Transport{DialContext: n.dial}) }

func (n *network) dial(ctx context.Context, _, address string) (net.Conn, error) {
	if other := n.others[address]; other != nil {
		return other.dial(ctx, "", address)
	}
	n.dials.Add(1)
	if n.away.Load() {
		<-ctx.Done() // simulates dropped packets
		return nil, ctx.Err()
	}
	mine, its := net.Pipe()
	n.mu.Lock()
	n.open = append(n.open, mine)
	n.mu.Unlock()
	select {
	case n.calls <- its:
		return mine, nil
	case <-n.over:
		return nil, errors.New("connection refused")
	}
}

// goAway takes the network down and closes all connections.
func (n *network) goAway() {
	n.away.Store(true)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.open {
		_ = conn.Close()
	}
}

func (n *network) Accept() (net.Conn, error) {
	select {
	case conn := <-n.calls:
		return conn, nil
	case <-n.over:
		return nil, net.ErrClosed
	}
}

func (n *network) Close() error {
	n.close()
	return nil
}

func (n *network) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 7777} }

// serve serves r on n. The returned function stops the server and waits for it.
func serve(t *testing.T, r *room.Room, n *network) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- r.Serve(ctx, n) }()
	return sync.OnceFunc(func() {
		cancel()
		require.NoError(t, <-ended)
	})
}
