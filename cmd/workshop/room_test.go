package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
)

// instructor is a test room and a client for its page.
type instructor struct {
	t      *testing.T
	room   *room.Room
	server *httptest.Server
	word   string
}

func instruct(t *testing.T, root string) *instructor {
	t.Helper()
	c, err := course.Load(root)
	require.NoError(t, err)
	r, err := room.Open(c)
	require.NoError(t, err)
	i := &instructor{t: t, room: r, server: httptest.NewServer(r), word: strings.Fields(r.Line())[4]}
	t.Cleanup(i.server.Close)
	return i
}

func (i *instructor) address() string { return i.server.Listener.Addr().String() }

func (i *instructor) sees(parts ...string) {
	i.t.Helper()
	answer, err := i.server.Client().Get(i.server.URL + "/view")
	require.NoError(i.t, err)
	defer func() { _ = answer.Body.Close() }()
	text, err := io.ReadAll(answer.Body)
	require.NoError(i.t, err)
	for _, part := range parts {
		assert.Contains(i.t, string(text), part)
	}
}

func TestRoom_LearnerSession(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	i := instruct(t, l.root)
	l.run(0, "", "join", "-seat=12", i.word, i.address()).Has("anonymously as seat 12", `"exercise":"9.1","state":"working","mistake":"","hand":0}`, "go tool workshop leave")
	i.sees("1</b> in the room", `id="at-9.1"`, "working")
	fixture.Write(t, l.root, one, fixture.Read(t, l.root, "exercises_test/testdata/wrong/chapter9/01_one/example-misconception/one.go"))
	l.run(1, "", "test").Has("Ask yourself: What happens if").Excludes("room")
	i.sees("assuming that callers never")
	l.run(0, "", "hand").Has("Your hand is raised, seat 12, and you're next")
	i.sees("Raised hands", "seat 12")
	l.run(0, "", "hand", "down").Has("Your hand is down")
	i.sees("No raised hands")
	l.run(0, "?\nq\n", "watch").Has("quit, ? raise your hand", "Your hand is raised, seat 12")
	l.solve()
	l.run(0, "", "test").Has("all 1 tests pass")
	i.sees("Finished: 1 of 1.")
	i.server.Close()
	l.run(0, "", "test", "9.1").Has("all 1 tests pass", "(Could not update the room: no response.", "or run \"go tool workshop leave\"")
	l.run(0, "?\nq\n", "watch").Has("could not notify the room")
	l.run(1, "", "hand").Has("could not notify the room", "your real hand")
	l.run(1, "", "hand", "down").Has("still raised")
	l.run(0, "", "leave").Has("Nothing more will be sent", "could not be notified")
	l.run(0, "", "leave").Has("You are not in a room")
	l.run(0, "", "test", "9.1").Excludes("room")
}

func TestRoom_JoinErrors(t *testing.T) {
	l := workshop(t)
	i := instruct(t, l.root)
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	closed := httptest.NewServer(http.NotFoundHandler())
	closed.Close()
	l.run(1, "", "hand").Has("you are not in a room")
	l.run(2, "", "hand", "up").Has("\"hand down\" to lower it")
	l.run(2, "", "join", i.word).Has("go tool workshop join cedar47 192.168.1.5")
	l.run(2, "", "join", i.word, "the address").Has(`"the address" is not a valid address; use a form such as 192.168.1.5`)
	l.run(2, "", "join", "-seat=1000", i.word, i.address()).Has("-seat must be from 1 to 999")
	l.run(1, "", "join", "cedar", i.address()).Has("the room at " + i.address() + ` rejected the code "cedar"`)
	l.run(1, "", "join", i.word, other.Listener.Addr().String()).Has("is not a workshop room")
	l.run(1, "", "join", i.word, closed.Listener.Addr().String()).Has("no response from", "on the same network")
	_, err := os.Stat(filepath.Join(l.root, ".workshop", "joined.json"))
	require.ErrorIs(t, err, os.ErrNotExist)
	l.run(0, "", "join", "http://"+i.address()+"/", strings.ToUpper(i.word)).Has("You joined the room")
	l.run(2, "", "room", "4").Has("room takes no arguments")
	l.run(2, "", "room", "-http=a b").Has("is not a valid address")
	for _, many := range []string{"500", "0", "-1", "x"} {
		l.run(2, "", "room", "-http=127.0.0.1:0", "-rehearse="+many).Has("-rehearse: must be a number from 1 to 200").Excludes("http://")
	}
	l.run(1, "", "room", "-http="+i.address()).Has("cannot open the room at", "go tool workshop room -http :7778")
}
