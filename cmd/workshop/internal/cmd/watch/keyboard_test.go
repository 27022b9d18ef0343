package watch

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// A fakeDevice is a device that reads from a channel.
type fakeDevice struct {
	input    chan string
	keyMode  atomic.Bool
	restores atomic.Int32
}

func newFakeDevice() *fakeDevice { return &fakeDevice{input: make(chan string, 100)} }

func (d *fakeDevice) Restore() {
	d.keyMode.Store(false)
	d.restores.Add(1)
}

func (d *fakeDevice) Read() string {
	d.keyMode.Store(true)
	select {
	case text := <-d.input:
		return text
	case <-time.After(100 * time.Millisecond):
		return ""
	}
}

// typeSlowly sends the parts of text between bars, with a gap after each.
func (d *fakeDevice) typeSlowly(text string, gap time.Duration) {
	for part := range strings.SplitSeq(text, "|") {
		d.input <- part
		<-time.After(gap)
	}
}

func TestKeyboard_TellsKeysFromOtherInput(t *testing.T) {
	const fast, apart = 150 * time.Millisecond, time.Second
	for _, c := range []struct {
		name  string
		input string
		gap   time.Duration
		want  []string
	}{
		{"single keys", "h|H|n|é", apart, []string{"h", "h", "n", "é"}},
		{"a key and Enter in one read", "d\n|y\n", apart, []string{"d", "y"}},
		{"Ctrl-D", "\x04", apart, []string{quitKey}},
		{"Enter alone", "\n|\n", apart, []string{"", ""}},
		{"Enter out of habit", "h|\n|n|\n", apart, []string{"h", "n"}},
		{"a second Enter", "h|\n|\n", apart, []string{"h", ""}},
		{"a late Enter", "h|\n", enterPause, []string{"h", ""}},
		{"a word", "h|i|n|t|\n", fast, []string{"h"}},
		{"a quick answer", "d|y|e|s", fast, []string{"d", "y"}},
		{"a quick answer after Enter", "d|\n|N", fast, []string{"d", "n"}},
		{"a word that contains an answer", "d|a|n|d|y", fast, []string{"d"}},
		{"a held key", strings.Repeat("h|", 50) + "h", fast, []string{"h"}},
		{"pastes", "d\ny\n|hello|\x1b[200~d\x1b[201~", apart, nil},
		{"a paste in pieces", "\x1b[200~|d|y|\x1b[201~", fast, nil},
		{"special keys", "\x1b[D|\x1bOQ|\x1bh|\x1b|\x15|\x7f| |\t|l", apart, []string{"l"}},
		{"an arrow in pieces", "\x1b|[|D", fast, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got []string
				d := newFakeDevice()
				k := keyboard{device: d, pressed: func(key string) { got = append(got, key) }}
				k.start()
				d.typeSlowly(c.input, c.gap)
				k.stop()
				assert.Equal(t, c.want, got)
			})
		})
	}
}

func TestKeyboard_ActsAtOnceAndKeepsTheRestOfAWordFromTheShell(t *testing.T) {
	for word, wantLeft := range map[string]bool{"u|i|t|\n": false, strings.Repeat("q|", 50): true} {
		synctest.Test(t, func(t *testing.T) {
			d, pressed := newFakeDevice(), make(chan time.Time, 1)
			k := keyboard{device: d, pressed: func(string) { pressed <- time.Now() }}
			k.start()
			began, typed := time.Now(), make(chan struct{})
			go func() {
				defer close(typed)
				d.typeSlowly("q|"+word, 150*time.Millisecond)
			}()
			assert.Equal(t, began, <-pressed)
			k.stop()
			assert.False(t, d.keyMode.Load())
			<-typed
			assert.Equal(t, wantLeft, len(d.input) > 0, "only a key that is held down outlasts stop")
		})
	}
}
