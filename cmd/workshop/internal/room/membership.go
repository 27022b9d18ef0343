package room

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// Membership is a working copy's membership in a room. Without one, nothing is sent.
type Membership struct {
	Version int       `json:"version"`
	Word    string    `json:"word"`
	Address string    `json:"address"` // host:port
	ID      string    `json:"id"`
	Sign    string    `json:"sign"`
	Raised  int       `json:"raised"` // number of times the hand has been raised
	Up      bool      `json:"up"`     // whether the hand is raised
	Until   time.Time `json:"until"`

	Agenda agenda.Agenda `json:"-"` // the room's; set only by [Client.Join]
}

func joinedFile(root string) string { return filepath.Join(root, progress.Dir, "joined.json") }

// Load returns the working copy's membership, or nil if there is none or it is more than
// a [Day] old.
func Load(root string) (*Membership, error) {
	text, err := os.ReadFile(joinedFile(root))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	j := &Membership{}
	if err == nil {
		err = json.Unmarshal(text, j)
	}
	if err == nil && j.Version != version {
		err = errors.New("written by a different version of the workshop")
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read your room membership from %s: %w; join the room again", joinedFile(root), err)
	}
	if !time.Now().Before(j.Until) {
		return nil, nil
	}
	return j, nil
}

// save writes the membership to the working copy.
func (j *Membership) save(root string) error {
	text, err := json.MarshalIndent(j, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Write(joinedFile(root), append(text, '\n'))
}

// Record returns the record to send for the given position.
func (j *Membership) Record(where Where) Record {
	r := Record{Word: j.Word, ID: j.ID, Sign: j.Sign, Where: where}
	if j.Up {
		r.Hand = j.Raised
	}
	return r
}
