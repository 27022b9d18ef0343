package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/labconsul"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

// TestMain lets the test binary be the member that [world.lookForDeposit] starts. That member finds the deposit of $10.
func TestMain(m *testing.M) {
	if i := slices.Index(os.Args, "-listen"); i >= 0 {
		reply := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, 10) })
		log.Fatal((&http.Server{Addr: os.Args[i+1], Handler: reply, ReadHeaderTimeout: time.Minute}).ListenAndServe())
	}
	m.Run()
}

// A puppet is a member without a process. A test makes its calls through the proxy, and chooses its replies.
type puppet struct {
	*member

	t *testing.T
}

func (p puppet) call(method, path, body string) []byte {
	reply := httptest.NewRecorder()
	p.ServeHTTP(reply, httptest.NewRequest(method, "/v1/"+strings.Replace(path, "kv/", "kv/"+p.prefix, 1), strings.NewReader(body)))
	return reply.Body.Bytes()
}

func (p puppet) session() string {
	var session struct{ ID string }
	require.NoError(p.t, json.Unmarshal(p.call("PUT", "session/create", `{"TTL": "60s"}`), &session))
	return session.ID
}

func (p puppet) acquire(session string) { p.call("PUT", "kv/owner?acquire="+session, "") }
func (p puppet) get(key string)         { p.call("GET", "kv/"+key, "") }

// answer sends p a request, to which it replies with the given balance after the steps.
func (p puppet) answer(d request, balance int, steps ...func()) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for _, step := range steps {
			step()
		}
		fmt.Fprint(w, balance)
	}))
	defer server.Close()
	p.address = server.Listener.Addr().String()
	p.ask(p.ctx, d)
}

// deposit saves and acknowledges $10.
func (p puppet) deposit() {
	p.get("wallet")
	p.call("PUT", "kv/wallet", "10")
	p.answer(d10, 10)
}

// own makes p the owner of an empty wallet.
func (p puppet) own() {
	session := p.session()
	p.acquire(session)
	p.get("wallet")
	p.answer(balance, 0)
	p.call("PUT", "session/renew/"+session, "")
}

// delay holds the call that p makes in the given function, or its answer, until release is called.
func (p puppet) delay(f fault, call func()) (release func()) {
	t, done := &trap{fault: f, kind: all}, make(chan struct{})
	p.proxy.trap.Store(t)
	go func() {
		defer close(done)
		call()
	}()
	await(p.ctx, forever, t.caught.Load)
	return func() {
		t.released.Store(true)
		<-done
	}
}

func TestResult_ExplainsWhatTheProxyHasSeen(t *testing.T) {
	consul, err := labconsul.Start(t.Context(), labproc.Fake, nil)
	require.NoError(t, err)
	defer consul.Stop()
	program, err := os.Executable()
	require.NoError(t, err)
	l := newLab(scratch.Options{Program: program, TraceDir: t.TempDir()}, consul)

	// Each script begins when n1 owns the wallet. The causes match the steps that a short timeline keeps.
	for _, row := range []struct {
		name                     string
		script                   func(n1, n2 puppet)
		detail, question, causes string
	}{
		{"no wait, and an older attempt is refused last", func(n1, n2 puppet) {
			ended := n2.session()
			release := n2.delay(fault{}, func() { n2.acquire(ended) })
			n2.endSessions(n2.member)
			n1.endSessions(n1.member)
			n2.acquire(n2.session())
			release()
			n2.deposit()
			n1.answer(balance, 0)
		}, `n2 served \S+ s after it got the lock, and n1 answered \S+ s later\.$`, "wait that long",
			`n1: PUT kv/owner.*n1: PUT session/renew.*session of n1.*n2: PUT kv/owner\S+ -> true.*n2: GET kv/wallet.*begins to serve`},
		{"the lock changes hands before its answer arrives", func(n1, n2 puppet) {
			n1.endSessions(n1.member)
			ended := n2.session()
			release := n2.delay(lostAnswer, func() { n2.acquire(ended) })
			n2.endSessions(n2.member)
			n1.own()
			release()
			n1.deposit()
			n2.answer(balance, 0)
		}, "n1 served .* after it got the lock, and n2 answered", "wait that long", `true \(answer held\).*n1: PUT kv/owner`},
		{"a refused attempt", func(n1, n2 puppet) {
			n2.acquire(n2.session())
			n2.deposit()
			n1.answer(balance, 0)
		}, "n2 began to serve, although its last attempt at the lock was refused", "has the lock", `n2: PUT kv/owner\S+ -> false`},
		{"an attempt without an answer", func(n1, n2 puppet) {
			session := n2.session()
			n2.proxy.failing.Store(true)
			assert.Panics(n2.t, func() { n2.acquire(session) })
			n2.proxy.heal()
			n2.deposit()
			n1.answer(balance, 0)
		}, "n2 began to serve, although its last attempt at the lock got no answer", "has the lock", "the connection breaks"},
		{"other reads are no loads", func(n1, n2 puppet) {
			n2.call("PUT", "kv/owner?release="+n2.session(), "")
			n1.deposit()
			n1.endSessions(n1.member)
			session := n2.session()
			n2.acquire(session)
			n2.get("owner")
			n2.call("GET", "session/info/"+session, "")
			n2.answer(balance, 0)
		}, "n2 has not loaded the wallet since it got the lock", "When does a new owner load", "n1: PUT kv/wallet"},
		{"no fence", func(n1, n2 puppet) {
			n1.endSessions(n1.member)
			n2.acquire(n2.session())
			n2.get("owner")
			n2.get("?recurse")
			n2.answer(balance, 0)
			n1.deposit()
			n2.answer(balance, 0)
		}, "n2 loaded the wallet .* and served without a write", "already sent", `-> true\s+\S+\s+n2: GET kv/\?recurse`},
		{"two attempts at once", func(n1, _ puppet) {
			n1.answer(d10, 20, func() { n1.answer(d10, 10) })
		}, "Two attempts of that deposit were in progress on n1 at once", "Is every id saved", `n1 gets \$10 again`},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := l.newWorld(t.Context(), row.name)
			defer w.end(nil)
			n1, n2 := puppet{&member{world: w, name: "n1"}, t}, puppet{&member{world: w, name: "n2"}, t}
			n1.own()
			row.script(n1, n2)
			f, failed := errors.AsType[*failure](context.Cause(w.ctx))
			require.True(t, failed)
			assert.Regexp(t, `^\$\d+ for `, f.reply)

			r := l.result(t.Context(), scratch.Scenario{}, []*trial{{world: w, cause: f, outcome: labproc.Failed}})
			assert.Regexp(t, row.detail, r.Detail)
			assert.Contains(t, r.Question, row.question)
			causes := slices.DeleteFunc(r.Timeline, func(s scratch.Step) bool { return s.Importance < scratch.Cause })
			assert.Regexp(t, row.causes, strings.Join(causes.Lines(), " "))
		})
	}
}
