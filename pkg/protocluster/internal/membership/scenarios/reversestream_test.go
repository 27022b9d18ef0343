package scenarios_test

import (
	"math"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// settle waits for redundant connections to close.
func (w *world) settle() { testkit.Advance(40 * time.Second) }

// dials returns the number of dials between two hosts, in both directions.
func (w *world) dials(a, b string) int {
	return w.Dials(testkit.Route{From: a, To: b}) + w.Dials(testkit.Route{From: b, To: a})
}

// A renewal and its grant take one frame each, with acknowledgments piggybacked. Idle
// renewals get no reply.
func TestReturnPath_RenewalCostsTwoFrames(t *testing.T) {
	inWorld(t, func(w *world) {
		var nodes []*node
		for _, name := range []string{"a", "b", "c", "d", "e", "f", "g"} { // the last two are not monitors
			nodes = append(nodes, w.start(name))
		}
		w.converge(5*time.Second, nodes...)
		w.settle()
		frames, renewals := w.wire.frames.Load(), w.wire.renewals.Load()
		testkit.Advance(10 * time.Second)
		frames, renewals = w.wire.frames.Load()-frames, w.wire.renewals.Load()-renewals
		if renewals < 19*40 || renewals > 21*40 { // 40 rounds: 5 members ask 2 voters each, and 2 members contact 5
			t.Errorf("%d renewals, want about 800", renewals)
		}
		if want := 2 - 4./20; float64(frames)/float64(renewals) > 1.01*want { // 2 members each send 2 idle renewals
			t.Errorf("a renewal costs %.2f frames, want %.2f", float64(frames)/float64(renewals), want)
		}
	})
}

// Each pair of nodes settles on one long-lived connection.
func TestReturnPath_OneConnectionPerPair(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		w.settle()
		if n := w.wire.streams.Load(); n != 3 {
			t.Errorf("three nodes have %d streams, want one for each pair", n)
		}
		before := w.dials("a", "b") + w.dials("b", "c") + w.dials("a", "c")
		testkit.Advance(10 * time.Minute)
		if n := w.dials("a", "b") + w.dials("b", "c") + w.dials("a", "c"); n != before {
			t.Errorf("%d dials in ten idle minutes, want 0", n-before)
		}
		for _, n := range nodes {
			if s := n.Stats(); s.Connections != 2 || s.Dropped > 0 || len(s.Rejected) > 0 {
				t.Errorf("%s has stats %+v, want two connections and nothing dropped or rejected", n.name, s)
			}
			if events := n.host.takeEvents(); len(events) > 0 {
				t.Errorf("%s got host events %q, want none", n.name, events)
			}
		}
	})
}

// startWithDialSwitch starts three nodes. The named node cannot dial while the returned flag is set.
func (w *world) startWithDialSwitch(name string) (nodes []*node, cannot *atomic.Bool) {
	w.Helper()
	cannot = new(atomic.Bool)
	for _, n := range []string{"a", "b", "c"} {
		nodes = append(nodes, w.start(n, func(c *membership.Config) {
			dial := c.Dial
			c.Dial = func(address string) (*grpc.ClientConn, error) {
				if n == name && cannot.Load() {
					return noDial(address)
				}
				return dial(address)
			}
		}))
	}
	w.converge(5*time.Second, nodes...)
	w.settle()
	return nodes, cannot
}

// A voter that cannot dial still grants leases over incoming streams.
func TestReturnPath_GrantsNeedNoDial(t *testing.T) {
	for _, name := range []string{"a", "b", "c"} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				nodes, cannot := w.startWithDialSwitch(name)
				cannot.Store(true)
				for _, n := range nodes {
					n.host.takeEvents()
					w.Reset(name, n.name)
				}
				w.pass(5 * time.Second)
				for _, n := range nodes {
					if events := n.host.takeEvents(); len(events) > 0 {
						t.Errorf("%s got host events %q, want none", n.name, events)
					}
				}
			})
		})
	}
}

// A node that cannot be dialed is not admitted, even though replies reach it, because
// other nodes will need to connect to it.
func TestReturnPath_JoiningNeedsDial(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.start("a", func(c *membership.Config) { c.Dial = noDial })
		w.converge(5*time.Second, a)
		w.start("b")
		w.pass(5 * time.Second)
		if _, v := a.View(); len(v.Members) != 1 {
			t.Errorf("view = %s, want only a", ids(v))
		}
		if a.Stats().Received == 0 {
			t.Error("no message from b arrived, so the test is ineffective")
		}
		w.pass(time.Minute)
		if lines := w.logs.lines("will not admit it"); len(lines) != 1 {
			t.Errorf("b logged its rejection %d times, want once: %q", len(lines), lines)
		}
	})
}

// halting is a Clock that can be stopped briefly, which delays the node's renewals.
type halting struct {
	membership.Clock

	start time.Time
	until atomic.Int64 // offset from start; the clock is stopped for the preceding 250 ms
}

func (c *halting) Now() time.Duration {
	now, until := time.Since(c.start), time.Duration(c.until.Load())
	if from := until - 250*time.Millisecond; from < now && now < until {
		return from
	}
	return now
}

func (c *halting) Asleep() time.Duration { return 0 }

func (c *halting) halt() { c.until.Store(int64(time.Since(c.start) + 250*time.Millisecond)) }

// A non-monitor hears from each monitor on every second renewal. One late renewal must
// not cause a redial.
func TestReturnPath_LateRenewalDoesNotRedial_Slow(t *testing.T) {
	inWorld(t, func(w *world) {
		monitors, others := []string{"a", "b", "c", "d", "e"}, []string{"f", "g", "h"}
		var nodes []*node
		for _, name := range monitors {
			nodes = append(nodes, w.start(name))
		}
		w.converge(5*time.Second, nodes...)
		clock := &halting{start: time.Now()}
		for _, name := range others {
			nodes = append(nodes, w.start(name, func(c *membership.Config) { c.Clock = clock }))
		}
		w.converge(5*time.Second, nodes...)
		w.settle()
		dials := func() (n int) {
			for _, a := range monitors {
				for _, b := range others {
					n += w.dials(a, b)
				}
			}
			return n
		}
		before := dials()
		for range 20 {
			clock.halt()
			testkit.Advance(2030 * time.Millisecond)
		}
		if n := dials() - before; n > 0 {
			t.Errorf("%d dials, want none", n)
		}
	})
}

// In a one-way partition, the side that misses replies redials. After the partition
// heals, one connection remains.
func TestReturnPath_OneWayPartition(t *testing.T) {
	for _, r := range []testkit.Route{{From: "a", To: "b"}, {From: "b", To: "a"}} {
		t.Run(r.From+" to "+r.To, func(t *testing.T) {
			inWorld(t, func(w *world) {
				nodes := w.three()
				w.settle()
				forth, back := w.Dials(r), w.Dials(r.Back())
				w.Cut(r)
				w.pass(300 * time.Millisecond)
				w.HealAll()
				w.pass(2 * time.Second)
				for _, n := range nodes {
					if events := n.host.takeEvents(); len(events) > 0 {
						t.Errorf("after 300ms, %s got host events %q, want none", n.name, events)
					}
				}
				if w.Dials(r) != forth || w.Dials(r.Back()) != back {
					t.Error("a 300ms partition caused a redial")
				}
				w.Cut(r)
				// A node that stops receiving renewals sends its own in the first round
				// after 1.5 intervals. The stall timeout starts then.
				w.pass(1300 * time.Millisecond)
				if w.Dials(r) == forth && w.Dials(r.Back()) == back {
					t.Errorf("no redial after 1300ms; dial counts are still %d and %d", forth, back)
				}
				w.HealAll()
				w.converge(8*time.Second, nodes...)
				w.settle()
				if n := w.wire.streams.Load(); n != 3 {
					t.Errorf("three nodes have %d streams, want one for each pair", n)
				}
			})
		})
	}
}

// asB opens a stream as the killed member b, from b's address.
func (i *intruder) asB() seatpb.Seat_TellClient {
	i.w.Helper()
	st := i.open()
	i.send(st, hello(func(h *seatpb.Hello) { h.Member, h.Address = "b1", "b:4000" }))
	return st
}

func (i *intruder) send(st seatpb.Seat_TellClient, f *seatpb.Frame) {
	i.w.Helper()
	if err := st.Send(f); err != nil {
		i.w.Fatal(err)
	}
}

// granted reads from st until a grant arrives.
func granted(st seatpb.Seat_TellClient) error {
	for {
		if f, err := st.Recv(); err != nil || f.GetGrant() != nil {
			return err
		}
	}
}

// Replies use the newest stream.
func TestReturnPath_Superseded(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		nodes[1].kill()
		i := w.intrude("a:4000")
		defer func() { _ = i.conn.Close() }()
		first := i.asB()
		i.send(first, renew(nil))
		if err := granted(first); err != nil {
			t.Fatal(err)
		}
		second := i.asB()
		if err := ending(first); status.Code(err) != codes.Aborted {
			t.Errorf("first stream ended with %v, want Aborted", err)
		}
		i.send(second, renew(nil))
		if err := granted(second); err != nil {
			t.Error(err)
		}
	})
}

// Grants are acknowledged only in batches.
func TestReturnPath_BatchesGrantAcks(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		nodes[1].kill()
		i := w.intrude("a:4000")
		defer func() { _ = i.conn.Close() }()
		st := i.asB()
		if f, err := st.Recv(); err != nil || f.GetArrived() != 1 {
			t.Fatalf("Recv = %v, %v, want an acknowledgment of the Hello", f, err)
		}
		grant := &seatpb.Grant{View: &seatpb.Stamp{Epoch: 1, Seal: "x"}}
		for range 100 {
			i.send(st, &seatpb.Frame{To: "a0", Content: &seatpb.Frame_Grant{Grant: grant}})
		}
		for { // a's own messages to b may also carry acknowledgments
			f, err := st.Recv()
			if err != nil {
				t.Fatal(err)
			}
			if f.Content == nil {
				if f.GetArrived() < 60 {
					t.Errorf("standalone acknowledgment after only %d frames", f.GetArrived())
				}
				break
			}
		}
	})
}

// A member that keeps sending without reading neither stalls other members nor causes
// unbounded buffering.
func TestReturnPath_PeerDoesNotRead(t *testing.T) {
	inWorld(t, func(w *world) {
		nodes := w.three()
		nodes[1].kill()
		i := w.intrude("a:4000")
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		st := i.asB()
		sent := make(chan struct{})
		go func() {
			defer close(sent)
			for range 50_000 {
				if st.Send(renew(nil)) != nil {
					return
				}
			}
		}()
		w.converge(3*time.Second, nodes[0], nodes[2])
		runtime.GC()
		runtime.ReadMemStats(&after)
		if grown := int64(after.HeapAlloc) - int64(before.HeapAlloc); grown > 32<<20 {
			t.Errorf("heap grew by %d bytes", grown)
		}
		for _, n := range []*node{nodes[0], nodes[2]} {
			if events := n.host.takeEvents(); counts(events, "lapsed") > 0 {
				t.Errorf("healthy member %s got host events %q", n.name, events)
			}
		}
		_ = i.conn.Close()
		<-sent
	})
}

// An invalid reply closes the stream and does not affect the node that received it.
func TestReturnPath_Malformed(t *testing.T) {
	long := strings.Repeat("x", 600)
	onHello := func(change func(h *seatpb.Hello)) func(f *seatpb.Frame) {
		return func(f *seatpb.Frame) {
			if h := f.GetHello(); h != nil {
				change(h)
			}
		}
	}
	grants := func(change func(f *seatpb.Frame)) func(f *seatpb.Frame) {
		return func(f *seatpb.Frame) {
			if f.GetGrant() != nil {
				change(f)
			}
		}
	}
	rows := []struct {
		name   string
		change func(f *seatpb.Frame)
		reason string // key in Stats.Rejected
		says   string // expected in the log
	}{
		{"another version", onHello(func(h *seatpb.Hello) { h.Version = 2 }), "wrong version", "uses protocol version 2, but this node uses version 3; upgrade the older node"},
		{"another cluster", onHello(func(h *seatpb.Hello) { h.Cluster = "other" }), "wrong cluster", "other"},
		{"another address", onHello(func(h *seatpb.Hello) { h.Address = "x:1" }), "foreign address", "dialed at b:4000"},
		{"the reader's address", onHello(func(h *seatpb.Hello) { h.Address = "a:4000" }), "foreign address", "claims to be this node"},
		{"the reader's id", onHello(func(h *seatpb.Hello) { h.Member = "a0" }), "foreign address", "claims to be this node"},
		{"no id", onHello(func(h *seatpb.Hello) { h.Member = "" }), "malformed hello", "invalid member ID"},
		{"another member's id", onHello(func(h *seatpb.Hello) { h.Member = "c2" }), "foreign member", "is not at address"},
		{"no greeting", func(f *seatpb.Frame) {
			if f.GetHello() != nil {
				f.Content = &seatpb.Frame_Knock{Knock: &seatpb.Knock{}}
			}
		}, "no greeting", "must be Hello"},
		{"a long seal", grants(func(f *seatpb.Frame) { f.GetGrant().View.Seal = long }), "malformed", "seal is too long"},
		{"unbounded confirmation age", grants(func(f *seatpb.Frame) { f.GetGrant().StoreAge = math.MaxInt64 }), "malformed", "confirmation age"},
		{"more frames than were sent", grants(func(f *seatpb.Frame) { f.Arrived += 1000 }), "malformed", "invalid acknowledgment of"},
		{"fewer frames than before", grants(func(f *seatpb.Frame) { f.Arrived = 0 }), "malformed", "invalid acknowledgment of 0"},
		{"redundant acknowledgment", grants(func(f *seatpb.Frame) { f.Arrived, f.Content = 0, nil }), "malformed", "invalid acknowledgment of 0"},
		{"more than a megabyte", grants(func(f *seatpb.Frame) { f.To = strings.Repeat("x", 1<<20) }), "oversized", ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				nodes, cannot := w.startWithDialSwitch("b")
				a, b := nodes[0], nodes[1]
				cannot.Store(true)
				w.Reset("a", "b")
				b.answers.Store(&row.change)
				w.Cut(testkit.Route{From: "a", To: "c"}) // forces a to ask b
				w.until(2*time.Second, row.reason, func() bool { return a.Stats().Rejected[row.reason] > 0 })
				if lines := w.logs.lines("cannot exchange lease messages with a node"); row.says != "" && (len(lines) == 0 || !strings.Contains(lines[0], row.says)) {
					t.Errorf("log = %q, want it to contain %q", lines, row.says)
				}
				b.answers.Store(nil)
				w.HealAll()
				w.converge(15*time.Second, nodes...)
			})
		})
	}
}

// A node with an older protocol version is told why it is rejected.
func TestReturnPath_OlderCaller(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.start("a")
		w.converge(5*time.Second, a)
		i := w.intrude("a:4000")
		defer func() { _ = i.conn.Close() }()
		err := i.say(hello(func(h *seatpb.Hello) { h.Version = 2 }))
		if want := "uses protocol version 2, but this node uses version 3; upgrade the older node"; !strings.Contains(err.Error(), want) {
			t.Errorf("stream ended with %v, want an error containing %q", err, want)
		}
	})
}
