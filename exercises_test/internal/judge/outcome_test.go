package judge

import (
	"errors"
	"strings"
	"testing"
)

func TestOutcome_CondensesTestifyOutput(t *testing.T) {
	const equal = `--- FAIL: TestYours (0.00s)
    catch.go:39: 
        	Error Trace:	/home/ada/workshop/chapters/chapter5/03_catch/catch.go:39
        	            				/home/ada/workshop/chapters/chapter5/03_catch/catch.go:44
        	            				/home/ada/workshop/exercises_test/chapter5/03_catch/passivators_test.go:117
        	            				/usr/lib/go/src/runtime/asm_amd64.s:1771
        	Error:      	Not equal: 
        	            	expected: []string{"a"}
        	            	actual  : []string(nil)
        	            	
        	            	Diff:
        	            	--- Expected
        	Test:       	TestYours
        	Messages:   	a sweep at 9
    catch.go:50: b is late
FAIL
`
	const elements = `--- FAIL: TestYours (0.00s)
    flake.go:29: 
        	Error Trace:	/home/ada/workshop/chapters/chapter5/06_flake/flake.go:29
        	Error:      	elements differ
        	            	
        	            	extra elements in list A:
        	            	([]interface {}) (len=1) {
        	            	 (string) (len=5) "hello"
        	            	}
        	            	
        	            	
        	            	listA:
        	            	([]string) (len=2) {
        	Test:       	TestYours`
	for output, want := range map[string]string{
		equal: `failed: catch.go:39: a sweep at 9; Not equal: expected: []string{"a"}; actual  : []string(nil); ` +
			`called from catch.go:44; catch.go:50: b is late`,
		elements:                       `failed: flake.go:29: elements differ; extra elements in list A: ([]interface {}) (len=1) {; (string) (len=5) "hello"; }`,
		"    x.go:1: one\n\ttwo\nFAIL": "failed: x.go:1: one; two",
	} {
		if got := outcomeOf(output, errors.New("exit status 1"), false).String(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestOutcome_LocatesPanic(t *testing.T) {
	const running, learner = "\n\ngoroutine 7 [running]:", "\n\tw/chapters/chapter5/02_bubble/bubble.go:44 +0x1"
	for output, want := range map[string]string{
		"panic: oops [recovered, repanicked]" + running + learner: "panicked: bubble.go:44: oops",
		"panic: oops" + running + running + learner:               "panicked: oops",
		"panic: deadlock: blocked" + running + learner:            "panicked: deadlock: blocked",
	} {
		if got := outcomeOf(output, errors.New("exit status 2"), false).String(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestOutcome_LocatesHang(t *testing.T) {
	const inABubble = `panic: test hung: blocked for 10s

goroutine 7 [synctest.Run (durable), synctest bubble 1]:
github.com/protocluster/workshop/chapters/chapter5/02_bubble.TestCache(0x1, 0x2)
	github.com/protocluster/workshop/chapters/chapter5/02_bubble/bubble.go:36 +0x58

goroutine 8 [chan receive (durable), synctest bubble 1]:
github.com/protocluster/workshop/chapters/chapter5/02_bubble.TestCache.func1(0x3)
	/home/ada/workshop/chapters/chapter5/02_bubble/bubble.go:44 +0x1c8
`
	for output, want := range map[string]string{
		inABubble: "hung: stuck at bubble.go:44",
		strings.ReplaceAll(inABubble, "synctest.Run (durable), synctest bubble 1", "chan receive"): "hung: stuck at bubble.go:36",
		"panic: test hung: busy for 10s":  "hung: did not finish",
		"panic: test timed out after 10m": "aborted: panic: test timed out after 10m",
	} {
		if got := outcomeOf(output, errors.New("exit status 2"), false).String(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestOutcome_DescribesStuckGoroutines(t *testing.T) {
	const (
		hung    = "panic: test hung: blocked for 10s"
		leaked  = "panic: deadlock: main bubble goroutine has exited but blocked goroutines remain"
		learner = "\nw/chapters/chapter5/02_bubble.TestCache()\n\t/w/chapters/chapter5/02_bubble/bubble.go:44 +0x1"
		subject = "\nw/exercises_test/chapter5/02_bubble_test.sweep()\n\t/w/caches_test.go:9 +0x1"
		bubble  = "\n\ngoroutine 7 [running]:\ninternal/synctest.Run(0x1)\n\t/go/synctest.go:1" + learner +
			"\n\ngoroutine 8 [chan send (durable), synctest bubble 1]:"
		sending = "TestCache is waiting to send on a channel at bubble.go:44."
	)
	for _, test := range []struct {
		name, output, want string
		realTime           bool
	}{
		{"real sleep", hung + "\n\ngoroutine 7 [sleep]:" + learner, "TestCache is sleeping at bubble.go:44.", true},
		{"loop", "panic: test hung: busy for 10s\n\ngoroutine 7 [runnable]:" + learner, "TestCache is still running at bubble.go:44.", false},
		{"hang in a bubble", hung + bubble + learner, sending, false},
		{"learner's leak", leaked + bubble + learner, sending, false},
		{"subject's leak", leaked + bubble + subject, "", false},
		{"panic", "panic: oops" + bubble + learner, "", false},
	} {
		o := outcomeOf(test.output, errors.New("exit status 2"), false)
		if o.stuck != test.want || o.RealTime != test.realTime {
			t.Errorf("%s: got %q, in real time: %v; want %q, %v", test.name, o.stuck, o.RealTime, test.want, test.realTime)
		}
	}
}
