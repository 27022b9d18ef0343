package sealedview

import (
	"fmt"
	"time"
)

// env is the environment in which the parts of a Node run: the configuration, the current
// time, the installed view and the output of the current Step. It refers to none of the
// parts, and only the Node changes now and view.
type env struct {
	config Config
	params *Params
	self   string // this node's ID
	now    time.Duration
	view   *View // nil until the node is a member

	wake   time.Duration // when the next Tick is due
	out    []Effect
	warned string // the last warning, to suppress repeats
}

func (en *env) emit(e Effect) { en.out = append(en.out, e) }

// warn emits a warning unless it repeats the previous one.
func (en *env) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); text != en.warned {
		en.warned = text
		en.emit(Warn{text})
	}
}

// sendViewTo sends the installed view to m.
func (en *env) sendViewTo(m *Member) { en.emit(Send{m, ViewUpdate{en.view}}) }

// mayInstall reports whether v may be installed.
func (en *env) mayInstall(v *View) bool {
	return v.follows(en.view) || !en.params.enforces(noForks) && v.Epoch > en.view.Epoch
}

// millis returns the estimated wall clock time in Unix milliseconds. It is capped so that
// a clock set far in the future cannot exhaust the epochs.
func (en *env) millis() uint64 {
	return min(en.config.Started, 1<<50) + uint64(en.now.Milliseconds())
}
