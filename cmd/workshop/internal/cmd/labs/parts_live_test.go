package labs

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

func TestLiveScreen_FillsTheTerminalWithTheLatestEntries(t *testing.T) {
	term := terminal.New(strings.NewReader(""), io.Discard, io.Discard)
	screen := liveScreen{term: term, partsRun: new(partsRun), server: labproc.Server{Source: labproc.Fake}}
	screen.board = wholelab.Board{Host: "n2", Safety: labproc.Line{Outcome: labproc.Passed}, Rows: []wholelab.Row{
		{Name: "n1", State: wholelab.Killed},
		{Name: "n2", State: wholelab.Running, View: []string{"n2", "n3"}, Answered: 100_000, Waiting: 3, Unknown: 2, Failed: 1},
		{Name: "n3", State: wholelab.Awake, View: wholelab.Members},
	}}
	screen.board.Balance, screen.board.Money.Acknowledged = 510, 500

	for i := range 20 {
		screen.board.Entries = append(screen.board.Entries, wholelab.Entry{Text: fmt.Sprint(strings.Repeat("word ", i), "entry", i)})
		for _, size := range [][2]int{{80, 24}, {60, 24}, {120, 40}} {
			term.Width, term.Height = size[0], size[1]
			frame := screen.frame()
			assert.Equal(t, term.Height, terminal.RowsOf(frame, term.Width), frame)
			assert.Contains(t, frame, fmt.Sprint("entry", i))
			assert.Contains(t, terminal.SingleSpaced(frame), "n2 hosts wallet/ada n2 n3 100000 3 2 1")
			assert.Contains(t, terminal.SingleSpaced(frame), "acknowledged $500 balance in Consul $510")
			assert.Contains(t, frame, "0 of $500 lost")
		}
	}
}

func TestLiveScreen_EndsWithTheMoney(t *testing.T) {
	e, err := tooltest.Course(t).Exercise(string(wholelab.Wallet))
	require.NoError(t, err)
	var out strings.Builder
	run := &partsRun{exercises: map[wholelab.Part]*course.Exercise{wholelab.Wallet: e}}
	screen := liveScreen{term: terminal.New(strings.NewReader(""), &out, io.Discard), partsRun: run, server: labproc.Server{Source: labproc.Installed}}
	screen.board = wholelab.Board{Rows: []wholelab.Row{{}}, Safety: labproc.Line{Outcome: labproc.Passed}, Money: wallet.Money{Acknowledged: 500}}

	require.NoError(t, screen.printEnd())
	assert.Contains(t, out.String(), "0 of $500 lost")
	assert.NotContains(t, out.String(), "read", "the next step depends on the learner's route")

	screen.board.Money.Lost = 10
	require.ErrorIs(t, screen.printEnd(), cli.ErrFailed)
	assert.Contains(t, out.String(), e.Page())
}

// typed is a terminal device on which these inputs arrive.
type typed []string

func (d *typed) Read() (input string) {
	input, *d = (*d)[0], (*d)[1:]
	return input
}

func (*typed) Restore() {}

func TestReadKey(t *testing.T) {
	keys := terminal.New(strings.NewReader(""), io.Discard, io.Discard)
	keys.Device = &typed{"", "K", "\n", "\x1b[200~k\x1b[201~", ctrlD}
	lines := terminal.New(strings.NewReader("K\r\n\n\x1b[200~k\x1b[201~\n"), io.Discard, io.Discard)

	for _, term := range []*terminal.Terminal{keys, lines} {
		assert.Equal(t, "k", readKey(t.Context(), term))
		assert.Equal(t, enterKey, readKey(t.Context(), term))
		assert.NotContains(t, liveKeys, readKey(t.Context(), term))
		assert.Equal(t, quitKey, readKey(t.Context(), term))
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	assert.Equal(t, quitKey, readKey(ctx, keys))
}
