package hang

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const learnerSource = `package p

func Post() error {
	mu.Lock()
	if closed {
		return errClosed
	}
	defer mu.Unlock()
	return send()
}

func Run() {
	mu.Lock()
	n++
	mu.Unlock()
	<-next
	Close()
}

func Close() {
	mu.Lock()
	defer mu.Unlock()
	cond.Wait()
}
`

func TestExamine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "chapters", "chapter9", "01_p", "p.go")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(learnerSource), 0o600); err != nil {
		t.Fatal(err)
	}
	at := func(function string, line int) string {
		return fmt.Sprintf("\nexample.com/w/chapters/chapter9/01_p.%s(0x1)\n\t%s:%d +0xf", function, filepath.ToSlash(file), line)
	}
	g := func(state string, frames ...string) string {
		return "\n\ngoroutine 7 [" + state + "]:\ninternal/sync.wait(...)\n\t/go/wait.go:1" + strings.Join(frames, "")
	}
	const lock, fake = "sync.Mutex.Lock", "\nexample.com/w/exercises_test/p_test.send()\n\t/w/p_test.go:5 +0x1"
	waiter := g(lock, at("Close", 21))
	for _, test := range []struct {
		name, snapshot string
		want           Cause
		evidence       string
		urgent         bool
	}{
		{"channel", g("chan receive", at("Run", 16)), NoMutex, "Run is waiting to receive from a channel at p.go:16.", false},
		{"WaitGroup", g("sync.WaitGroup.Wait", at("Run", 16)), NoMutex, "for a WaitGroup", false},
		{"the test's mutex", g(lock, fake, at("Post", 9)), NoMutex, "Post is waiting for a call to return", false},
		{"alone", waiter, Abandoned, "Check Post, which can return at p.go:6 with mu locked.", false},
		{"in a bubble", g(lock+", synctest bubble 1", at("Close", 21)), Abandoned, "Close is waiting for a mutex at p.go:21.", true},
		{"with labels", strings.Replace(g(lock+", synctest bubble 1", at("Close", 21)), "]:", "] {job: a}:", 1), Abandoned, "Close is waiting", true},
		{"another call has unlocked", waiter + g("chan receive", at("Run", 16)), Abandoned, "returned without unlocking", false},
		{"the caller has unlocked", g(lock, at("Close", 21), at("Run", 17)), Abandoned, "returned without unlocking", false},
		{"sync.Cond", waiter + g("sync.Cond.Wait", at("Close", 23)), Abandoned, "returned without unlocking", false},
		{"held in a callback", waiter + g("select", fake, at("Post", 9)), Held, "Post holds a mutex while it is blocked at p.go:9.", false},
		{"held in a send", waiter + g("chan send", at("Post", 9)), Held,
			"Post is waiting to send on a channel at p.go:9, and nothing is receiving from it. It holds a mutex meanwhile. Close is", false},
		{"held in a receive", waiter + g("chan receive (durable)", at("Run", 16), at("Post", 9)), Held, "p.go:16, and nothing is sending", false},
		{"held by a nil channel", waiter + g("chan send (nil chan)", at("Post", 9)), Held, "the channel is nil", false},
		{"called back", g(lock, at("Close", 21), fake, at("Post", 9)), Held, "Post holds a mutex", false},
		{"locked twice", g(lock, at("Close", 21), at("Post", 9)), Relocked, "Post already holds", false},
		{"running", waiter + g("runnable", at("Run", 13)), Contended, "Run is still running", false},
		{"inlined iterator", g("runnable", "\nexample.com/w/chapters/chapter9/01_p.Run.Keys[...].func1()\n\t/go/maps/iter.go:27", at("Run", 13)),
			NoMutex, "Run is still running at p.go:13.", false},
		{"another source", g(lock, at("Close", 22)) + g("select", at("Run", 16)), Held, "Either a call in progress", false},
	} {
		got := Examine(test.snapshot, everything)
		if got.Cause != test.want || got.urgent != test.urgent || !strings.Contains(got.Evidence, test.evidence) {
			t.Errorf("%s: Examine = %+v, want cause %v, urgent %v and %q", test.name, got, test.want, test.urgent, test.evidence)
		}
	}
}
