package dockerlab

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// store is the directory that holds one lab's state, action log, reports and build files.
type store string

func (st store) path(name string) string { return filepath.Join(string(st), name) }

// state is saved by Up for later commands.
type state struct {
	Code       labproc.Code `json:"code"`
	Port       int          `json:"port"`       // the dashboard with buttons
	ClientPort int          `json:"clientPort"` // the client's own dashboard, without buttons
	Token      string       `json:"token"`      // authorizes requests to the control server
	Since      time.Time    `json:"since"`      // earlier events have already been reported
	Forget     bool         `json:"forget,omitempty"`
	Sources    sources      `json:"sources,omitempty"`
	Prediction *Prediction  `json:"prediction,omitempty"`
}

func (st store) loadState() (*state, error) {
	text, err := os.ReadFile(st.path("state.json"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrDown
	}
	s := new(state)
	if err == nil {
		err = json.Unmarshal(text, s)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the lab's state: %w", err)
	}
	return s, nil
}

func (st store) saveState(s *state) error {
	text, err := json.MarshalIndent(s, "", "\t")
	if err != nil {
		return err
	}
	return atomicfile.Write(st.path("state.json"), append(text, '\n'))
}

// loadOptions returns the options of the latest call of Up, which outlast Down. They serve only for advice, so it
// returns the defaults if they can't be read.
func (st store) loadOptions() Options {
	o := Options{Code: labproc.Library, Port: Port}
	if text, err := os.ReadFile(st.path("options.json")); err == nil {
		_ = json.Unmarshal(text, &o)
	}
	return o
}

func (st store) saveOptions(o Options) error {
	text, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return atomicfile.Write(st.path("options.json"), append(text, '\n'))
}

// Action records a fault or repair that was applied to the lab.
type Action struct {
	At   time.Time `json:"at"`
	Verb Verb      `json:"verb"`
	Who  string    `json:"who"`
	With string    `json:"with,omitempty"` // the other side of a partition
	Took Duration  `json:"took,omitzero"`  // how long Docker took
	Load string    `json:"load,omitempty"` // set if the machine was overloaded
}

// Duration is an alias for [time.Duration].
type Duration = time.Duration

// appendAction appends a to the action log, from which the timeline is drawn.
func (st store) appendAction(a Action) error {
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(st.path("actions.jsonl")), 0o755); err != nil { // Up may not have been called
		return err
	}
	file, err := os.OpenFile(st.path("actions.jsonl"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(append(text, '\n'))
	return errors.Join(err, file.Close())
}

// actions returns the actions taken since the lab started.
func (st store) actions() ([]Action, error) {
	text, err := os.ReadFile(st.path("actions.jsonl"))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var all []Action
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		var a Action
		if err := json.Unmarshal(lines.Bytes(), &a); err != nil {
			return nil, fmt.Errorf("cannot read %s: %w", st.path("actions.jsonl"), err)
		}
		all = append(all, a)
	}
	return all, err
}

// actionsSince returns the actions that began at or after the given time.
func actionsSince(all []Action, since time.Time) []Action {
	return slices.DeleteFunc(slices.Clone(all), func(a Action) bool { return a.At.Before(since) })
}
