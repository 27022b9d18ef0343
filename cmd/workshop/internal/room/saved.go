package room

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// version is the format version of the files that this package writes.
const version = 1

// saved is the contents of a room's state file. Of the learners, it holds only data from records and their
// arrival times.
type saved struct {
	Version  int           `json:"version"`
	At       time.Time     `json:"at"`
	Word     string        `json:"word"`
	Agenda   agenda.Agenda `json:"agenda,omitzero"`
	Learners []*learner    `json:"learners"`
}

func fileOf(root string) string { return filepath.Join(root, progress.Dir, "room.json") }

// load restores the previous room's state.
func (r *Room) load() error {
	text, err := os.ReadFile(r.file)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	var s saved
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if err != nil {
		return fmt.Errorf("cannot read the previous room's state: %w; delete %s to open a new room", err, r.file)
	}
	if s.Version != version {
		return fmt.Errorf("the previous room was saved by a different version of the workshop; delete %s to open a new room", r.file)
	}
	if r.now().Sub(s.At) >= Day || s.Word == "" {
		return nil
	}
	r.word, r.agenda = s.Word, s.Agenda
	for _, l := range s.Learners {
		if l.Spent == nil {
			l.Spent = map[string]time.Duration{}
		}
		l.noteResult() // earlier releases saved no Passed
		r.learners[l.ID] = l
	}
	return nil
}

// close saves the room with the current time even if nothing has changed, so that it can
// be reopened for a full Day.
func (r *Room) close() error {
	r.mu.Lock()
	r.changed = true
	r.mu.Unlock()
	return r.save()
}

// save writes the room's state if it has changed. It is called only from Serve.
func (r *Room) save() error {
	text, err := r.text()
	if err != nil || text == nil {
		return err
	}
	if err := atomicfile.Write(r.file, text); err != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.changed = true
		return fmt.Errorf("failed to save the room's state: %w", err)
	}
	return nil
}

// text returns the contents of the state file, or nil if the file is up to date.
func (r *Room) text() ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.file == "" || !r.changed {
		return nil, nil
	}
	s := saved{Version: version, At: r.now(), Word: r.word, Agenda: r.agenda,
		Learners: slices.AppendSeq([]*learner{}, maps.Values(r.learners))}
	slices.SortFunc(s.Learners, func(a, b *learner) int { return cmp.Compare(a.ID, b.ID) })
	text, err := json.MarshalIndent(s, "", "  ")
	r.changed = err != nil
	return append(text, '\n'), err
}
