package terminal

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"golang.org/x/term"

	"github.com/protocluster/workshop/cmd/workshop/internal/tty"
	"github.com/protocluster/workshop/internal/console"
)

// A Terminal formats the program's output and reads the learner's input. It also works when either is redirected.
type Terminal struct {
	in            *bufio.Reader
	Out           io.Writer // for results
	Stderr        io.Writer // for diagnostics, because a program may be parsing Out
	IsScreen      bool      // Out is a terminal that supports escape sequences
	IsInteractive bool      // the input is a terminal too, so that a learner can answer questions
	HasColor      bool      // see [Terminal.Paint]
	Width         int       // terminal width in columns; 0 if unknown
	Height        int       // in rows; 0 if unknown
	status        statusLine
	Device        Device // nil unless it can read single keys

	offer func(key Key, command string) string // see [Terminal.OfferKeys]
}

// New returns a Terminal that reads from in and prints to out. It uses colors and single keys only if those are a terminal.
func New(in io.Reader, out, stderr io.Writer) *Terminal {
	t := &Terminal{in: bufio.NewReader(in), Out: out, Stderr: stderr}
	screen, ok := out.(*os.File)
	if ok && console.Screen(screen) {
		t.IsScreen, t.HasColor = true, os.Getenv("NO_COLOR") == ""
	}
	if f, ok := in.(*os.File); ok && t.IsScreen {
		t.IsInteractive = term.IsTerminal(int(f.Fd())) //nolint:gosec // file descriptors fit in an int
		if keys := tty.New(f, screen); keys != nil {
			t.Device = keys
		}
	}
	t.Measure()
	return t
}

// Measure updates the terminal's size, which the learner can change at any time.
func (t *Terminal) Measure() {
	if f, ok := t.Out.(*os.File); ok && t.IsScreen {
		t.Width, t.Height, _ = term.GetSize(int(f.Fd())) //nolint:gosec // it fits in an int; an error leaves zeros
	}
}

// Capture returns what write prints to t, instead of showing it.
func (t *Terminal) Capture(write func() error) (string, error) {
	var text strings.Builder
	defer t.Redirect(&text)()
	err := write()
	return text.String(), err
}

// Redirect makes t print to out until undo is called.
func (t *Terminal) Redirect(out io.Writer) (undo func()) {
	before := t.Out
	t.Out = out
	return func() { t.Out = before }
}

// Printf formats and prints text to t.Out.
func (t *Terminal) Printf(format string, args ...any) { fmt.Fprintf(t.Out, format, args...) }

// Println prints a line to t.Out.
func (t *Terminal) Println(args ...any) { fmt.Fprintln(t.Out, args...) }

// ANSI text attributes, used only when the output is a terminal.
const (
	Normal = "0"
	Bold   = "1"
	Faint  = "2"
	Red    = "31"
	Green  = "32"
)

// Wrap wraps text to fit the learner's terminal.
func (t *Terminal) Wrap(text, indent string) string {
	if t.Width == 0 {
		return WrapAt(text, indent, textWidth)
	}
	return WrapAt(text, indent, min(textWidth, max(t.Width-1, MinWidth)))
}

// Paint applies an ANSI text attribute to text, if color is enabled.
func (t *Terminal) Paint(color, text string) string {
	if !t.HasColor || text == "" {
		return text
	}
	return "\x1b[" + color + "m" + text + "\x1b[0m"
}

// ClearScreen erases the screen and moves the cursor to the top.
func (t *Terminal) ClearScreen() {
	if t.IsScreen {
		fmt.Fprint(t.Out, "\x1b[H\x1b[2J")
	}
}

// ReadLine reads the next line of input, returning early if ctx is done. A read from a
// terminal cannot be interrupted, so the goroutine then remains until input arrives or
// the program exits.
func (t *Terminal) ReadLine(ctx context.Context) (string, error) {
	var text string
	var err error
	read := make(chan struct{})
	go func() {
		defer close(read)
		text, err = t.in.ReadString('\n')
	}()
	select {
	case <-read:
		return text, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// Ask asks a yes-or-no question, and waits for the answer.
func (t *Terminal) Ask(ctx context.Context, question string) (bool, error) {
	t.Pose(question)
	answer, err := t.ReadLine(ctx)
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	if err != nil && answer == "" {
		t.Println("no")
		return false, nil
	}
	return t.Confirms(answer), nil
}

// Pose prints a yes-or-no question.
func (t *Terminal) Pose(question string) {
	if question += " [y/N]"; t.IsScreen {
		question = t.Wrap(question, "")
	}
	t.Printf("%s ", question)
}

// Confirms reports whether the answer to a yes-or-no question starts with y. If not, it prints that the action is canceled.
func (t *Terminal) Confirms(answer string) bool {
	yes := strings.HasPrefix(strings.ToLower(strings.TrimSpace(answer)), "y")
	if !yes {
		t.Println("Canceled.")
	}
	return yes
}

// Offer asks a question whose default answer is yes. Without a terminal, it asks nothing and returns false.
func (t *Terminal) Offer(ctx context.Context, question string) (bool, error) {
	if !t.IsInteractive {
		return false, nil
	}
	t.Printf("%s ", t.Paint(Bold, t.Wrap(question+" [Y/n]", "")))
	answer, err := t.ReadLine(ctx)
	t.Println()
	answer = strings.ToLower(strings.TrimSpace(answer))
	return err == nil && (answer == "" || answer[0] == 'y'), ctx.Err()
}

// AskPercent prompts until it reads a percentage, and returns it as a probability from 0 to
// 1.
func (t *Terminal) AskPercent(ctx context.Context, question string) (float64, error) {
	for {
		t.Printf("  %s? ", question)
		answer, err := t.ReadLine(ctx)
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		answer = strings.TrimSuffix(strings.TrimSpace(answer), "%")
		if err != nil || answer == "" {
			if err != nil {
				t.Println()
			}
			return 0.5, nil
		}
		if n, err := strconv.ParseFloat(strings.TrimSpace(answer), 64); err == nil && n >= 0 && n <= 100 {
			return n / 100, nil
		}
		t.Printf("  %q is not a number from 0 to 100.\n", answer)
	}
}

// NextKey reads one line of input, and sends it trimmed and lowercased. It reads no further, so the key's action may use the input.
// A read from a terminal cannot be interrupted, so the goroutine remains until input arrives or the program exits.
func (t *Terminal) NextKey() <-chan string {
	key := make(chan string, 1)
	go func() {
		defer close(key)
		if line, err := t.in.ReadString('\n'); err == nil {
			key <- strings.ToLower(strings.TrimSpace(line))
		}
	}()
	return key
}

// PrintField prints text beside a label.
func (t *Terminal) PrintField(label, text string) {
	const indent = "           "
	t.Printf("  %-8s %s\n", label, strings.TrimPrefix(t.Wrap(text, indent), indent))
}

// A Device is a terminal that is in key mode from a read until it is restored.
type Device interface {
	Read() string // returns "" if nothing arrives soon
	Restore()
}
