package labs

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/wholewire"
)

const (
	quitKey  = "q"
	enterKey = ""
	ctrlD    = "\x04"
)

var liveKeys = map[string]wholelab.Action{"k": wholelab.KillHost, "p": wholelab.PauseHost, "r": wholelab.BringBack}

// offerLive ends the parts lab in a terminal. Once the learner has read the screen, it runs the live cluster until they quit.
func offerLive(ctx context.Context, a *cli.App, director wholelab.Programs, s partsScreen) error {
	if keys := a.Term.Device; keys != nil {
		defer keys.Restore()
		keys.Read() // discards what was typed during the scenes
	}

	a.Term.Printf("%s", a.Term.Paint(terminal.Bold, "Press Enter to kill and pause these members yourself, or q to quit. "))
	key := readKey(ctx, a.Term)
	for key != enterKey && key != quitKey {
		key = readKey(ctx, a.Term)
	}
	a.Term.EraseStatus()
	if ctx.Err() != nil {
		return ctx.Err()
	}

	if key == enterKey {
		if err := runLive(ctx, a, director, s); err != nil {
			return err
		}
	}
	s.printNext()
	return nil
}

// runLive runs the members of the request's scene as the live cluster. It returns once they and their Consul are gone.
func runLive(ctx context.Context, a *cli.App, director wholelab.Programs, s partsScreen) error {
	options := s.Options
	options.Live = s.PartScenes[len(s.PartScenes)-1].Programs
	playing, quit := context.WithCancel(ctx)
	defer quit()
	running, err := startJudge(playing, a, director.StartLive, options)
	if err != nil {
		return err
	}
	defer running.Close()

	stopKeys := terminal.Background(playing, func(ctx context.Context) {
		defer quit()
		for key := readKey(ctx, a.Term); key != quitKey; key = readKey(ctx, a.Term) {
			if action, ok := liveKeys[key]; ok {
				running.Send(action)
			}
		}
	})
	defer stopKeys()

	screen := liveScreen{partsScreen: s, server: running.Server}
	a.Term.ClearScreen()
	for {
		board, err := running.Next(playing)
		switch {
		case err == nil:
			screen.board = board
			screen.redraw()
		case ctx.Err() == nil && playing.Err() != nil:
			return screen.printEnd()
		default:
			a.Term.Println()
			return err
		}
	}
}

// readKey waits for a key, which needs Enter if the terminal can't read single keys. It returns quitKey if ctx or the input has ended.
// A paste or an escape sequence arrives in one piece, and so matches no key.
func readKey(ctx context.Context, term *terminal.Terminal) string {
	var input string
	if term.Device == nil {
		line, err := term.ReadLine(ctx)
		if err != nil {
			return quitKey
		}
		input = line
	}
	for input == "" && ctx.Err() == nil {
		input = term.Device.Read()
	}

	if input == "" || input == ctrlD {
		return quitKey
	}
	return strings.ToLower(strings.TrimRight(input, "\r\n"))
}

// A liveScreen shows the board of the live cluster.
type liveScreen struct {
	partsScreen

	server labproc.Server
	board  wholelab.Board
	shown  string // the frame that is on the screen
}

// redraw replaces the screen's content if it has changed. It writes over the old rows, because clearing them first would flicker.
func (s *liveScreen) redraw() {
	const home, eraseRestOfRow, eraseBelow = "\x1b[H", "\x1b[K", "\x1b[J"
	s.term.Measure()
	if frame := s.frame(); frame != s.shown {
		s.shown = frame
		s.term.Printf("%s", home+strings.ReplaceAll(frame, "\n", eraseRestOfRow+"\n")+eraseBelow)
	}
}

// frame returns the whole screen, with as many of the latest entries as fit above the keys.
func (s *liveScreen) frame() string {
	top, _ := s.term.Capture(func() error {
		s.printCluster()
		s.term.Println()
		return nil
	})
	keys := "k kill the host   p pause the host   r restart or wake   q quit"
	if s.term.Device == nil {
		keys += "   (then Enter)"
	}

	width, height := s.term.Width, s.term.Height
	if width == 0 || height == 0 {
		width, height = 80, 24
	}
	room := height - terminal.RowsOf(top+"\n"+keys, width)

	entries := ""
	for _, entry := range slices.Backward(s.board.Entries) {
		const indent = "           "
		text := fmt.Sprintf("%7.1f s  %s\n", entry.At.Seconds(), strings.TrimPrefix(s.term.Wrap(entry.Text, indent), indent))
		if terminal.RowsOf(text+entries, width) > room {
			break
		}
		entries = text + entries
	}
	padding := strings.Repeat("\n", max(0, room-strings.Count(entries, "\n")))
	return top + entries + padding + "\n" + s.term.Paint(terminal.Bold, keys)
}

// printCluster prints the heading, a row for each member, and the lines on safety and money.
func (s *liveScreen) printCluster() {
	whose := "your three members"
	if s.code == labproc.Solutions {
		whose = "our three members"
	}
	heading := fmt.Sprintf("Ada keeps depositing $%d into %s, through %s.", wholelab.LiveAmount, wholewire.Wallet, whose)
	s.term.Println(s.term.Paint(terminal.Bold, heading))
	report.PrintConsul(s.term, s.server, s.server.Source, s.Images)

	const columns = "  %-2s  %s  %-8s  %15v  %7v  %7v  %6v\n"
	pad := func(state string) string { return fmt.Sprintf("%-16s", state) }
	s.term.Printf("\n"+columns, "", pad(""), "its view", "calls: answered", "waiting", "unknown", "failed")
	for _, row := range s.board.Rows {
		state := pad(string(row.State))
		if row.Name == s.board.Host {
			state = s.term.Paint(terminal.Green, pad("hosts "+wholewire.Wallet))
		} else if row.State == wholelab.Killed || row.State == wholelab.Paused {
			state = s.term.Paint(terminal.Red, state)
		}
		s.term.Printf(columns, row.Name, state, strings.Join(row.View, " "), row.Answered, row.Waiting, row.Unknown, row.Failed)
	}

	s.term.Printf("\n  acknowledged $%d   balance in Consul $%d\n", s.board.Money.Acknowledged, s.board.Balance)
	for _, line := range []labproc.Line{s.board.Safety, wholelab.MoneyLine(s.board.Money)} {
		report.PrintLabLine(s.term, 0, line.Outcome, line.Summary)
	}
}

// printEnd prints the last state of a cluster that the learner has quit. It returns cli.ErrFailed if the members have done harm.
func (s *liveScreen) printEnd() error {
	s.term.ClearScreen()
	if s.board.Rows != nil {
		s.printCluster()
	}
	printParagraph(s.term, "The members and Consul have stopped.")

	switch {
	case s.board.Safety.Outcome == labproc.Failed:
		s.term.PrintField("read", s.exercises[wholelab.Wiring].Page())
	case wholelab.MoneyLine(s.board.Money).Outcome == labproc.Failed:
		s.term.PrintField("read", s.exercises[wholelab.Wallet].Page())
	default:
		return nil
	}
	return cli.ErrFailed
}
