package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// An exchange is one call on its way through the proxy. Its methods abort the handler if the call can't continue.
type exchange struct {
	call

	member *member
	writer http.ResponseWriter
	began  time.Time
	trap   *trap // that has taken it, or nil
	slowed bool
}

// ServeHTTP passes a call from the member to Consul.
func (m *member) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody))
	x := &exchange{call: parseCall(r, body, m.prefix), member: m, writer: w, began: time.Now()}
	if x.stray != "" {
		m.fail(&failure{
			summary: "key outside the prefix", question: "Does every key begin with the value of -prefix, which already ends with a slash?",
			detail: fmt.Sprintf("%s uses the key %.60q. Its keys must begin with %q, and must not have two slashes in a row.",
				m.name, x.stray, m.prefix),
		})
	}
	if err != nil || x.stray != "" || !m.proxy.pace(ctx) {
		panic(http.ErrAbortHandler)
	}
	if m.habits.isHeartbeat(x.call) {
		x.kind |= heartbeat
	}
	x.awaitConnection(ctx)
	if x.trap = m.proxy.spring(x.call); x.trap != nil {
		x.trap.victim.Store(m)
		defer x.trap.done.Store(true)
		if !x.trap.hangUp {
			defer context.AfterFunc(ctx, x.noteTimeout)()
		}
		ctx = m.ctx
	}
	if x.trap == nil {
		x.slowDown(ctx)
	} else if !x.trap.response {
		x.hold(ctx, x.entry(x.text))
	}
	answer := x.forward(ctx, r, body)
	e := x.describe(ctx, answer)
	if x.trap == nil {
		x.awaitConnection(ctx)
	} else if x.trap.response {
		held := x.entry(e.Text)
		if e.effect == locked { // a lock changes hands when Consul answers, and not when the answer arrives
			held.effect, e.effect = locked, 0
		}
		x.hold(ctx, held)
	}
	if x.kind&watch == 0 {
		m.proxy.answers.Add(1)
	}
	m.add(e)
	if x.trap == nil || !x.trap.hangUp {
		maps.Copy(w.Header(), answer.header)
		w.WriteHeader(answer.status)
		_, _ = w.Write(answer.body) // the member may have given up
	}
}

// forward sends the call to Consul, and returns the answer.
func (x *exchange) forward(ctx context.Context, r *http.Request, body []byte) response {
	m := x.member
	if x.createsSession {
		body = withoutLockDelay(body)
	}
	answer, err := send(ctx, r.Method, m.consul.Address+r.URL.RequestURI(), body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	var session struct{ ID string }
	if x.createsSession && json.Unmarshal(answer.body, &session) == nil {
		m.proxy.mu.Lock()
		defer m.proxy.mu.Unlock()
		m.proxy.sessions = append(m.proxy.sessions, session.ID)
	}
	return answer
}

// entry returns an entry about the call, whose outcome the member doesn't know.
func (x *exchange) entry(text string) entry {
	name := x.member.name
	e := entry{Lane: name, To: consulLane, Kind: trace.Message, Text: text, line: name + ": " + text, of: name}
	e.keys, e.sent = x.keys, x.began
	if x.saves() {
		e.effect = unknown
	} else if x.locks {
		e.effect = lockUnknown
	}
	return e
}

// describe returns the entry for the call and its answer.
func (x *exchange) describe(ctx context.Context, answer response) entry {
	outcome, failed := x.describeAnswer(answer)
	accepted := outcome != "false" && answer.status == http.StatusOK
	var result effect
	switch {
	case x.kind&read != 0 && x.kind&heartbeat == 0:
		result = loaded
	case x.kind&renewal != 0:
		result = renewed
	case x.kind&write != 0 && !x.saves() && accepted:
		result = locked
	case x.locks:
		result = lockRefused
	case !x.saves():
	case !accepted:
		result = refused
	case x.keptIndex(ctx):
		result, outcome = unchanged, outcome+", but the index is unchanged"
	default:
		result = changed
	}
	e := x.entry(x.text + " -> " + outcome)
	e.effect, e.notable = result, failed || result != 0 && result != renewed && result != lockRefused
	e.Failed, e.Routine = failed, !e.notable
	if x.trap != nil || x.slowed {
		e.Key, e.Routine, e.trapped, e.of, e.line = "Delayed call", false, true, "", e.line+" (late)"
	}
	return e
}

// keptIndex reports whether the key of a successful compare-and-swap still has the index that it named.
func (x *exchange) keptIndex(ctx context.Context) bool {
	if x.casIndex == 0 {
		return false
	}
	path := url.URL{Path: "/v1/kv/" + x.casKey}
	answer, err := send(ctx, http.MethodGet, x.member.consul.Address+path.EscapedPath(), nil)
	var pairs []struct{ ModifyIndex uint64 }
	return err == nil && json.Unmarshal(answer.body, &pairs) == nil && len(pairs) == 1 && pairs[0].ModifyIndex == x.casIndex
}

// awaitConnection waits while the member is cut off from calls like this one.
func (x *exchange) awaitConnection(ctx context.Context) {
	p := &x.member.proxy
	lose := func(outcome string) {
		e := x.entry(x.text)
		e.Lost, e.line = true, e.line+" -> "+outcome
		x.member.add(e)
	}
	if p.breaks(x.call) {
		lose("the connection breaks")
		panic(http.ErrAbortHandler)
	}
	connected := func() bool { return kind(p.held.Load())&x.kind == 0 }
	if !connected() {
		lose("no answer")
	}
	if !await(ctx, forever, connected) {
		x.noteTimeout()
		panic(http.ErrAbortHandler)
	}
}

// slowDown delays the request while calls like it are slow.
func (x *exchange) slowDown(ctx context.Context) {
	quick := func() bool { return kind(x.member.proxy.slow.Load())&x.kind == 0 }
	x.slowed = !quick()
	if !x.slowed {
		return
	}
	x.member.proxy.slowed.Store(true)
	await(ctx, time.Until(x.due()), quick)
	if ctx.Err() != nil {
		x.member.tooLate()
	}
}

// due returns until when the call can be delayed without a timeout.
func (x *exchange) due() time.Time {
	timeout := x.member.habits.timeout(x.call)
	return x.began.Add(max(timeout-x.member.margin, timeout/2))
}

// hold records e as being held, and waits until the trap opens.
func (x *exchange) hold(ctx context.Context, e entry) {
	m, t := x.member, x.trap
	held := map[bool]string{false: "request held", true: "answer held"}[t.response]
	if t.hangUp {
		held += ", connection broken"
	} else if t.late {
		t.due.Store(new(x.due()))
	}
	held = " (" + held + ")"
	e.Event, e.line, e.of, e.trapped = trace.Event{Lane: m.name, Text: e.Text + held}, e.line+held, "", true
	m.add(e)
	if t.hangUp {
		x.hangUp()
	}
	t.caught.Store(true)
	if !await(ctx, forever, func() bool { return t.opensWithin(0) }) {
		panic(http.ErrAbortHandler)
	}
}

func (x *exchange) hangUp() {
	if p := &x.member.proxy; x.kind&(read|watch) != 0 {
		p.broken.Store(&x.shape)
		time.AfterFunc(retryDelay/2, func() { p.broken.Store(nil) })
	}
	if conn, _, err := http.NewResponseController(x.writer).Hijack(); err == nil {
		_ = conn.Close()
	}
}

// noteTimeout records that the member has given up on the call, unless the lab has made it do so.
func (x *exchange) noteTimeout() {
	m := x.member
	if m.killed.Load() || m.impatient.Load() || m.ctx.Err() != nil {
		return
	}
	m.habits.noteTimeout(x.call, time.Since(x.began))
	m.proxy.timedOut.Store(true)
	if x.trap != nil && x.trap.late {
		m.tooLate()
	}
}

// withoutLockDelay edits a request for a session. Consul skips the lock delay if an acquire races with the end of the session, so a member
// that relies on it would fail only now and then. This makes it fail every time. A delay of zero would mean the default, and even
// a millisecond can refuse a member that watches the lock.
func withoutLockDelay(body []byte) []byte {
	session := map[string]json.RawMessage{}
	if len(body) > 0 && json.Unmarshal(body, &session) != nil || session == nil {
		return body // Consul decides what it means
	}
	maps.DeleteFunc(session, func(key string, _ json.RawMessage) bool { return strings.EqualFold(key, "LockDelay") })
	session["LockDelay"] = json.RawMessage(`"1us"`)
	body, _ = json.Marshal(session) // its parts are valid
	return body
}
