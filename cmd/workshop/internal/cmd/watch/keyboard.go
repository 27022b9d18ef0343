package watch

import (
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// A keyboard tells the keys that a learner presses from the rest of a word, pasted text and escape sequences.
type keyboard struct {
	device  terminal.Device
	pressed func(key string) // must not block

	stopped atomic.Pointer[time.Time] // when stop was called; nil before
	reader  sync.WaitGroup            // its goroutine owns the fields below

	last      time.Time // when the latest input arrived
	midLine   bool      // that input didn't end with Enter
	mayAnswer bool      // nothing but Enter has arrived since the string(terminal.DiffKey), which may ask a question
}

const (
	keyPause    = 400 * time.Millisecond // longer than most gaps between the letters of a word
	enterPause  = 2 * time.Second        // an Enter that follows a key sooner was typed out of habit
	longestWord = 2 * time.Second        // so that a key that is held down can't keep watch from exiting
)

const ctrlD = "\x04"

// key returns the key, in lowercase, that newly arrived input stands for. For Enter alone, that is "".
func (k *keyboard) key(input string) (key string, ok bool) {
	pause, wasMidLine := time.Since(k.last), k.midLine
	text, entered := strings.CutSuffix(input, "\n")
	k.last, k.midLine = time.Now(), !entered

	text = strings.ToLower(text)
	isAnswer := k.mayAnswer && (text == "y" || text == "n")
	continuesWord := pause < keyPause && !isAnswer
	if text != "" {
		k.mayAnswer = text == string(terminal.DiffKey) && !continuesWord
	}

	switch letters := []rune(text); {
	case continuesWord:
		return "", false
	case text == ctrlD:
		return quitKey, true
	case len(letters) == 0:
		return "", !wasMidLine || pause >= enterPause
	default: // a paste or an escape sequence arrives in one piece
		return text, len(letters) == 1 && unicode.IsGraphic(letters[0]) && !unicode.IsSpace(letters[0])
	}
}

// start reads keys until stop is called, and then restores the terminal.
func (k *keyboard) start() {
	k.reader.Go(func() {
		defer k.device.Restore()
		for !k.mayStop() {
			if input := k.device.Read(); input != "" {
				if key, ok := k.key(input); ok {
					k.pressed(key)
				}
			}
		}
	})
}

// stop undoes start. It first waits for a pause, so that the rest of a word reaches neither an editor nor the shell.
func (k *keyboard) stop() {
	k.stopped.Store(new(time.Now()))
	k.reader.Wait()
	k.stopped.Store(nil)
}

func (k *keyboard) mayStop() bool {
	stopped := k.stopped.Load()
	return stopped != nil && (time.Since(k.last) >= keyPause || time.Since(*stopped) >= longestWord)
}
