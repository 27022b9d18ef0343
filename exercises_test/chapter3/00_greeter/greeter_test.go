package greeter_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"testing"
	"time"

	greeter "github.com/protocluster/workshop/chapters/chapter3/00_greeter"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// serverVariable is the environment variable that makes the test binary host the greeter.
const serverVariable = "WORKSHOP_SECOND_PROCESS"

func TestMain(m *testing.M) {
	if os.Getenv(serverVariable) == "" {
		os.Exit(m.Run())
	}
	system := newSystem(func(string) {})
	if _, err := greeter.Start(context.Background(), system, remote.Configure("127.0.0.1", 0)); err == nil {
		fmt.Println(system.Address())
		_, _ = io.Copy(io.Discard, os.Stdin) // until the test exits
	}
}

// newSystem returns a system with a greeter, which calls greeted before each reply. The
// Number of its replies is the ID of its process.
func newSystem(greeted func(name string)) *actor.System {
	system := actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))
	_, _ = system.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		if hello, ok := ctx.Message().(greeter.Hello); ok {
			greeted(hello.Name)
			ctx.Respond(greeter.Greeting{Text: "Hello, " + hello.Name + "!", Number: os.Getpid()})
		}
	}), "greeter")
	return system
}

// start starts a node for system, which stops when the test ends.
func start(t *testing.T, s *story.Story, system *actor.System, config *remote.Config) *actor.System {
	ctx := context.WithoutCancel(t.Context())
	t.Cleanup(func() { _ = system.Shutdown(ctx) })
	node, err := greeter.Start(t.Context(), system, config)
	if node != nil {
		t.Cleanup(func() { _ = node.Stop(ctx) })
	}
	s.Need(err, story.Failure{
		Happened: "Start failed with a valid config.",
		Lesson:   "The error above shows what failed. Check that Start keeps all the settings of config.",
		Read:     "starting-a-node",
	})
	if node == nil || system.Address() == "local" {
		s.Fatal(story.Failure{
			Misconception: "new-starts-it",
			Happened:      "Start returned no error, but no node is running.",
			Lesson:        "remote.New only creates the node. Call its Start method, and return the node.",
			Otherwise:     "Start must return the node that it started, or an error.",
			Read:          "starting-a-node",
		}.If(node != nil))
	}
	return system
}

// pair starts a client and a server on a simulated network. The server's greeter takes delay to reply.
func pair(t *testing.T, s *story.Story, delay time.Duration) (client, server *actor.System) {
	network := remote.WithNetwork(testkit.NewNetwork().Host("127.0.0.1"))
	client = start(t, s, newSystem(func(string) {}), remote.Configure("127.0.0.1", 0, network))
	server = start(t, s, newSystem(func(name string) {
		s.Note("greeter", "counts %s", name)
		<-time.After(delay)
	}), remote.Configure("127.0.0.1", 0, network))
	return client, server
}

// greet calls Greet with a timeout of one second.
func greet(t *testing.T, s *story.Story, client *actor.System, address string) error {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	s.Note("Ann", "sends a Hello")
	_, err := greeter.Greet(ctx, client, address, "Ann")
	s.Note("Ann", "gets the error: %v", err)
	return err
}

func TestGreet_AcrossProcesses(t *testing.T) {
	s := story.Begin(t, "Greet returns the reply of a greeter in another process.")
	client := start(t, s, newSystem(func(string) {}), remote.Configure("127.0.0.1", 0))
	s.RealTime()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	server := exec.CommandContext(ctx, os.Args[0])
	server.Env = append(os.Environ(), serverVariable+"=1")
	_, inErr := server.StdinPipe()
	out, outErr := server.StdoutPipe()
	defer func() { cancel(); _ = server.Wait() }()
	var address string
	s.Need(errors.Join(inErr, outErr, server.Start()), story.Failure{Happened: "The test could not run a second process."})
	_, err := fmt.Fscanln(out, &address)
	s.Need(err, story.Failure{
		Happened: "Start failed in the second process.",
		Lesson:   "The error above shows what failed. Check that Start keeps all the settings of config.",
		Read:     "starting-a-node",
	})
	s.Note("", "a second process hosts the greeter, and the test calls Greet")
	got, err := greeter.Greet(ctx, client, address, "Ann")
	f := story.Failure{
		Happened:  "Ann sent a Hello to the second process.",
		Otherwise: "Greet must send one Hello with the name to the greeter at the given address, and return its Greeting.",
		Read:      "sending-a-request",
	}.If(false)
	if errors.Is(err, remote.ErrUnknownType) || errors.Is(err, remote.ErrReplyLost) {
		f.Misconception, f.Read = "registers-only-the-request", "starting-a-node"
		f.Lesson = "Both nodes must be able to decode the request and the reply. Check that Start registers both types, as " +
			"values, in the configuration that it uses."
	}
	s.Need(err, f)
	if got.Number == os.Getpid() {
		f.Misconception, f.Got, f.Want = "a-name-is-enough", "a reply from this process", "a reply from the second process"
		f.Lesson = "Both processes have an actor named greeter. Which part of a PID selects the node?"
		s.Fatal(f)
	}
	if f.Got, f.Want = got, (greeter.Greeting{Text: "Hello, Ann!", Number: server.Process.Pid}); f.Got != f.Want {
		s.Fatal(f)
	}
}

func TestStart_ReturnsError(t *testing.T) {
	story.Bubble(t, "Start returns an error if the node can't start.", func(t *testing.T, s *story.Story) {
		client, _ := pair(t, s, 0)
		config := remote.Configure("127.0.0.1", 0, remote.WithNetwork(testkit.NewNetwork().Host("127.0.0.1")))
		if _, err := greeter.Start(t.Context(), client, config); err == nil {
			s.Fatal(story.Failure{Happened: "Start was called for a system that already has a node.", Got: "no error", Want: "an error", Lesson: "Return the error from the node's Start method.", Read: "starting-a-node"})
		}
	})
}

func TestSafeToRetry_NotDelivered(t *testing.T) {
	story.Bubble(t, "A request that never reached the greeter is safe to retry.", func(t *testing.T, s *story.Story) {
		client, _ := pair(t, s, 0)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := greeter.Greet(ctx, client, "127.0.0.1:1", "Ann"); !s.Is(err, actor.ErrNotDelivered) || !greeter.SafeToRetry(err) {
			s.Fatal(story.Failure{
				Happened: "Ann sent a Hello to an address where no node is listening.", Got: fmt.Sprintf("SafeToRetry(%v) = %t", err, greeter.SafeToRetry(err)), Want: "true, for an error that matches actor.ErrNotDelivered",
				Lesson: "Greet must return or wrap the library's error, and SafeToRetry must inspect it with errors.Is.", Read: "when-there-is-no-reply",
			})
		}
	})
}

func TestSafeToRetry_UnknownOutcome(t *testing.T) {
	story.Bubble(t, "A request that times out after it was sent is not safe to retry.", func(t *testing.T, s *story.Story) {
		client, server := pair(t, s, 2*time.Second)
		f := story.Failure{Happened: "Ann's deadline was one second, and the greeter took two.", Read: "when-there-is-no-reply"}
		switch err := greet(t, s, client, server.Address()); {
		case !s.Is(err, actor.ErrUnknownOutcome):
			f.Got, f.Want, f.Lesson = fmt.Sprint(err), actor.ErrUnknownOutcome, "Send one request, with the caller's ctx, and return or wrap its error."
			s.Fatal(f)
		case greeter.SafeToRetry(err):
			f.Misconception, f.Got, f.Want = "a-timeout-is-a-failure", "SafeToRetry returns true", false
			f.Lesson = "The greeter has already counted Ann, and a retry would count her again. What does the error say about the outcome?"
			s.Fatal(f)
		}
		if greeter.SafeToRetry(errors.New("no such guest")) {
			s.Fatal(story.Failure{Happened: "SafeToRetry returned true for an unrelated error.", Lesson: "Only one error proves that the request had no effect.", Read: "when-there-is-no-reply"})
		}
	})
}

// The caller cannot tell a slow greeter from one that never got the request.
func TestLimitation_TimedOutRequestMayRun(t *testing.T) {
	story.Bubble(t, "A request can take effect although its caller gets an error.", func(t *testing.T, s *story.Story) {
		client, server := pair(t, s, 2*time.Second)
		_ = greet(t, s, client, server.Address())
	})
}
