package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
	"github.com/protocluster/workshop/internal/console"
)

// editor is the command that edits a file: a program and its first arguments.
type editor []string

// commandWord matches a word of a command, which may have quoted parts and escaped spaces. Any other backslash
// is part of a Windows path.
var (
	commandWord = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|\\ |\S)+`)
	quoting     = regexp.MustCompile(`"([^"]*)"|'([^']*)'|\\( )`)
)

// findEditor returns the editor in $VISUAL or $EDITOR.
func findEditor() (editor, error) {
	setting := cmp.Or(strings.TrimSpace(os.Getenv("VISUAL")), strings.TrimSpace(os.Getenv("EDITOR")))
	if setting == "" {
		return nil, errors.New("no editor is set; set VISUAL or EDITOR to a command such as code or nano, and start watch again")
	}
	words := commandWord.FindAllString(setting, -1)
	for i, word := range words {
		words[i] = quoting.ReplaceAllString(word, "$1$2$3")
	}
	for n := 1; n <= len(words); n++ { // a path with spaces is often not quoted
		if program, err := exec.LookPath(strings.Join(words[:n], " ")); err == nil {
			return append(editor{program}, words[n:]...), nil
		}
	}
	return nil, fmt.Errorf("the editor %q was not found; correct VISUAL or EDITOR, and start watch again", setting)
}

// hasWindow reports whether ed is known not to need the terminal.
func (ed editor) hasWindow() bool {
	name := strings.ToLower(filepath.Base(ed[0]))
	return slices.Contains(ed, "--wait") || slices.Contains([]string{
		"bbedit", "code", "code-insiders", "codium", "cursor", "geany", "gedit", "gnome-text-editor", "goland", "goland64", "gvim",
		"idea", "idea64", "kate", "mate", "mousepad", "mvim", "notepad", "notepad++", "open", "subl", "sublime_text", "xed", "zed",
	}, strings.TrimSuffix(name, filepath.Ext(name)))
}

// openInEditor opens file in ed. It waits for an editor that may use the terminal, and leaves any other running,
// so that watch can test each save. It never stops an editor, which may have unsaved changes.
func openInEditor(ctx context.Context, t *terminal.Terminal, ed editor, file string) error {
	cmd := exec.CommandContext(context.WithoutCancel(ctx), ed[0], append(ed[1:], file)...)
	if !ed.hasWindow() {
		cmd.Stdin = os.Stdin
		cmd.Stdout = t.Out
		cmd.Stderr = t.Stderr
		return cmd.Run()
	}
	console.Group(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() { _ = cmd.Wait() }() // ends with the editor or with this program
	return nil
}

// fileToEdit returns e's main file. If it has none, as in a project, fileToEdit returns the source that was saved last, or else the lesson.
func fileToEdit(e *course.Exercise) string {
	chosen := path.Join(e.TextDir(), "README.md")
	names, err := e.Sources(e.LearnerDir())
	if err != nil || !e.HasCode() {
		return chosen
	}
	var latest time.Time
	for _, name := range names {
		file := path.Join(e.LearnerDir(), name)
		if file == e.MainFile(e.LearnerDir()) {
			return file
		}
		if info, err := os.Stat(e.Path(file)); err == nil && info.ModTime().After(latest) {
			chosen = file
			latest = info.ModTime()
		}
	}
	return chosen
}
