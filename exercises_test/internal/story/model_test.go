package story

import (
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A counter stands in for the learner's code. It has the bug that the child's variable names, which shows on a
// reset at three or more.
type counter struct {
	mu    sync.Mutex
	bug   string
	count int
}

func (c *counter) add() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count++
	return c.count
}

func (c *counter) reset() {
	if c.count < 3 {
		c.count = 0
		return
	}
	switch c.count = 0; c.bug {
	case "wrong":
		c.count = 1
	case "panic":
		panic("by zero")
	case "mutex":
		c.mu.Lock()
	case "channel":
		<-make(chan int)
	case "leak":
		go func() { <-make(chan int) }()
	}
}

func TestChild_Model(t *testing.T) {
	bug := os.Getenv(childVariable)
	if bug == "" {
		return
	}
	Model(t, 20, "The counter counts.", func(p *Play) []Move {
		c, want := &counter{bug: bug}, 0
		add := func() {
			p.Note("add")
			want++
			if got := c.add(); got != want {
				p.Fail("counting", got, want, "The count is wrong.")
			}
		}
		reset := func() {
			p.Note("reset")
			want = 0
			c.reset()
		}
		return []Move{{Weight: 3, Do: add}, {Weight: 1, Do: reset}, {Weight: 2, Do: func() { p.Note("rest") }}}
	})
}

func TestModel_ReportsShortestScript(t *testing.T) {
	for bug, want := range map[string]string{
		"none":    "--- PASS",
		"wrong":   "The count is wrong. got: 2 want: 1 add (3 times) reset add These steps",
		"panic":   "panicked: by zero. add (3 times) reset These steps",
		"mutex":   "add (3 times) reset add These steps",
		"channel": "The last step never finished. None of the blocked goroutines is in your code. add (3 times) reset These steps",
		"leak":    "A goroutine was left running after the last step.",
	} {
		got := child(t, "TestChild_Model", childVariable+"="+bug)
		assert.Contains(t, strings.Join(strings.Fields(got), " "), want, bug)
	}
}

func TestChild_Script(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	Script(t, "The list stays as it is.", Failure{Misconception: "lends-its-list", Lesson: "Copy it."}, func(p *Play) {
		list := []int{1}
		p.Unchanged(list, "lists", "The list")
		p.Repeat(100, func(i int) { p.Note("step %d", i) })
		list[0] = 2
	})
}

func TestChild_ScriptAfterFailure(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		AfterExamples(t)
	}
}

func TestScript_CollapsesRepeatsAndSkipsLaterTests(t *testing.T) {
	got := strings.Join(strings.Fields(child(t, "TestChild_Script.*")), " ")

	assert.Contains(t, got, "misconception lends-its-list")
	assert.Contains(t, got, "The list was modified. got: [2] want: [1] step 0 … 98 more like that step 99 Copy it.")
	assert.Contains(t, got, "--- SKIP: TestChild_ScriptAfterFailure")
}
