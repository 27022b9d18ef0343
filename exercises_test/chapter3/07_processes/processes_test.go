package processes_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	processes "github.com/protocluster/workshop/chapters/chapter3/07_processes"
	"github.com/protocluster/workshop/chapters/chapter3/07_processes/play"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// secondVariable is the environment variable that makes the test binary act as the second
// process.
const secondVariable = "WORKSHOP_SECOND_PROCESS"

func TestMain(m *testing.M) {
	if os.Getenv(secondVariable) == "" {
		os.Exit(m.Run())
	}
	if err := play.Second(context.Background(), play.Yours, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// ready fails the test unless every exercise that the system needs is implemented.
func ready(s *story.Story) {
	s.Need(processes.Ready(), story.Failure{Happened: "The remote transport is incomplete.", Lesson: "Finish the earlier exercises first."})
}

func TestProcesses_DetectKilledPeer(t *testing.T) {
	s := story.Begin(t, "Two processes communicate over your transport, and one notices when the other is killed.")
	ready(s)
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	s.RealTime()
	const questions, timeout = 100, time.Minute
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	command := exec.CommandContext(ctx, program)
	command.Env = append(os.Environ(), secondVariable+"=1")
	command.Stderr = t.Output()
	r, err := play.First(ctx, play.Yours, command, questions)
	s.Need(err, story.Failure{Happened: "The ping-pong between two processes failed.", Lesson: "The other tests in this exercise show which part is at fault.", Read: "how-the-parts-fit-together"})
	if r.Process == os.Getpid() || r.Process == 0 {
		t.Fatalf("got a reply from process %d, want one from a process other than %d", r.Process, os.Getpid())
	}
	s.Note("", "the second process replies to %d requests and is killed; the watcher is notified", questions)
}

// pair is two nodes on a simulated network.
type pair struct {
	t           *testing.T
	here, there *play.Place
	network     *testkit.Network
}

// open starts both nodes. The caller must close them.
func open(t *testing.T, s *story.Story, maker play.Maker, wrap func(remote.Network) remote.Network, opts ...remote.Option) *pair {
	p := &pair{t: t, network: testkit.NewNetwork()}
	for _, node := range []struct {
		name  string
		place **play.Place
	}{{"n1", &p.here}, {"n2", &p.there}} {
		config := remote.Configure(node.name, 0, play.Types(), play.Kinds(), remote.WithNetwork(wrap(p.network.Host(node.name)))).With(opts...)
		place, err := play.Open(t.Context(), maker, actor.NewSystem(actor.WithLogger(s.Logger())), config)
		s.Need(err, story.Failure{Happened: "A node failed to start.", Lesson: "Run the tests of the exercise that the error comes from.", Read: "how-the-parts-fit-together"})
		*node.place = place
	}
	return p
}

// close stops both nodes.
func (p *pair) close() {
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Hour)
	defer cancel()
	for _, place := range []*play.Place{p.here, p.there} {
		if err := place.Close(ctx); err != nil {
			p.t.Errorf("stopping a node: %v", err)
		}
	}
}

// watch starts an actor on n1 that watches pid. The channel receives its notification.
func (p *pair) watch(pid *actor.PID) <-chan *actor.Terminated {
	notified := make(chan *actor.Terminated, 1)
	p.here.System.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Watch(pid)
		case *actor.Terminated:
			notified <- m
		}
	}))
	return notified
}

func plain(n remote.Network) remote.Network { return n }

func TestProcesses_PassConformanceSuite(t *testing.T) {
	story.Bubble(t, "Your transport passes the same conformance suite as the library.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s)
		run := func(c play.Case, maker play.Maker) string {
			p := open(t, s, maker, plain)
			defer p.close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			return c.Run(ctx, p.here, p.there)
		}
		for _, c := range play.Cases() {
			if model := run(c, play.Library); model != c.Want {
				t.Fatalf("package remote fails the conformance suite: %s\ngot:  %s\nwant: %s", c.Claim, model, c.Want)
			}
			got := run(c, play.Yours)
			s.Note(c.Part, "%s", got)
			if got != c.Want {
				s.Fatal(story.Failure{
					Happened: c.Claim + " Your transport breaks this guarantee.", Got: got, Want: c.Want,
					Lesson: titles[c.Part] + " implements it. Run that exercise's tests to narrow down the bug.", Read: "how-the-parts-fit-together",
				})
			}
		}
	})
}

// lossy is a network that drops, duplicates and delays frames, treating each Write as one
// frame. The fate of a frame depends only on the seed, the connection and the frame's
// position.
type lossy struct {
	remote.Network
	seed uint64

	mu    sync.Mutex
	dials uint64
}

func (l *lossy) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := l.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dials++
	return &badConn{Conn: conn, rng: rand.New(rand.NewPCG(l.seed, l.dials))}, nil
}

// badConn is an unreliable connection. Only its endpoint writes to it.
type badConn struct {
	net.Conn
	rng  *rand.Rand
	late []byte // a delayed duplicate
}

func (c *badConn) Write(frame []byte) (int, error) {
	var write []byte
	switch c.rng.IntN(6) {
	case 0: // drop
	case 1: // duplicate
		write = slices.Concat(frame, frame)
	case 2: // deliver now, and again after later frames
		write = slices.Concat(frame, c.late)
		c.late = slices.Clone(frame)
	default:
		write = frame
	}
	if len(write) > 0 {
		if _, err := c.Conn.Write(write); err != nil {
			return 0, err
		}
	}
	return len(frame), nil
}

func TestProcesses_TolerateUnreliableNetwork(t *testing.T) {
	story.Seeds(t, 20, "Over an unreliable network, each payment is made once, and a watcher is notified when the node dies.", func(t *testing.T, s *story.Story, rng *rand.Rand) {
		s.Untimed()
		ready(s)
		seed := rng.Uint64()
		p := open(t, s, play.Yours, func(n remote.Network) remote.Network {
			seed++
			return &lossy{Network: n, seed: seed}
		}, remote.WithKinds(map[string]*actor.Props{"account": processes.PropsOnce(account)}))
		defer p.close()
		here, _ := p.here.Node.(*processes.Remote)
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		pid, err := here.Spawn(ctx, remote.Instance{Address: p.there.Address(), Kind: "account"})
		s.Need(err, story.Failure{Happened: "Spawn failed over an unreliable network, despite a one-hour deadline.", Lesson: "Remote ask and Exactly once implement this. Run their tests to narrow down the bug.", Read: "how-the-parts-fit-together"})
		const payments = 10
		var left any
		for range payments {
			left, err = here.Do(ctx, pid, 10)
			s.Need(err, story.Failure{Happened: "A payment failed over an unreliable network, despite a one-hour deadline.", Lesson: "Remote ask and Exactly once implement this. Run their tests to narrow down the bug.", Read: "how-the-parts-fit-together"})
		}
		s.Note("n1", "makes %d payments of 10 from a balance of 1000; left: %v", payments, left)
		if left != 1000-10*payments {
			s.Fatal(story.Failure{Happened: fmt.Sprintf("%d payments of 10 were made from a balance of 1000.", payments), Got: left, Want: 1000 - 10*payments, Lesson: "Exactly once implements deduplication. Run its tests to narrow down the bug.", Read: "how-the-parts-fit-together"})
		}
		notified := p.watch(pid)
		testkit.Advance(time.Second)
		p.network.Kill("n2")
		testkit.Advance(time.Minute)
		select {
		case <-notified:
			s.Note("n1", "receives Terminated for the account after n2 is killed")
		default:
			s.Fatal(story.Failure{Happened: "n2 was killed a minute ago, but the watcher on n1 has not been notified.", Got: "nothing", Want: "Terminated", Lesson: "Watchers are notified when your endpoint calls Ended.", Read: "how-the-parts-fit-together"})
		}
	})
}

// The connections to a paused node stay open, so only its missing heartbeats show that something is wrong.
func TestProcesses_DetectSilentPeer(t *testing.T) {
	story.Bubble(t, "A watcher is notified when a node stops sending heartbeats, and not before.", func(t *testing.T, s *story.Story) {
		s.Untimed()
		ready(s)
		p := open(t, s, play.Yours, plain)
		defer p.close()
		if _, err := p.there.System.SpawnNamed(processes.PropsOnce(account), "account"); err != nil {
			t.Fatal(err)
		}
		notified := p.watch(actor.NewPID(p.there.Address(), "account"))
		s.Note("n1", "watches the account on n2")
		testkit.Advance(3 * time.Second)
		if len(notified) > 0 {
			s.Fatal(story.Failure{
				Happened: "The watcher on n1 was notified while n2 was running.", Got: (<-notified).Reason, Want: "no notification",
				Lesson: "Heartbeats pass through Codec, Endpoint and Frames. Run their tests to narrow down the bug.", Read: "how-the-parts-fit-together",
			})
		}
		p.network.Pause("n2")
		defer p.network.Resume("n2")
		s.Note("n2", "paused")
		testkit.Advance(3 * time.Second)
		if len(notified) == 0 {
			s.Fatal(story.Failure{
				Happened: "n2 has been silent for 3s, but the watcher on n1 has not been notified.", Got: "nothing", Want: "Terminated",
				Lesson: "After a second of silence, the transport cancels the endpoint's context. Check that Run then calls Ended.", Read: "how-the-parts-fit-together",
			})
		}
		s.Note("n1", "receives Terminated for the account")
	})
}

// account returns a function that withdraws from a balance of 1000 and returns the new
// balance.
func account() func(message any) any {
	left := 1000
	return func(message any) any {
		amount, _ := message.(int)
		left -= amount
		return left
	}
}

// titles has the title of each exercise that a case names as its Part.
var titles = map[string]string{
	"3.1": "Codec",
	"3.2": "Frames",
	"3.3": "Endpoint",
	"3.4": "Remote ask",
	"3.6": "Remote spawn",
	"3.7": "Two processes",
}
