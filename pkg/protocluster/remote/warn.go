package remote

import (
	"errors"
	"fmt"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

const maxWarned = 1000 // maximum number of distinct warnings

// warnings logs each type of unsendable message once. Such a message is a programming
// error, and few programs watch dead letters or check every request.
type warnings struct {
	system *actor.System
	end    func()

	mu     sync.Mutex
	logged map[string]bool // by type
}

func (w *warnings) begin() {
	w.end = w.system.Events().Subscribe(w.observe)
}

func (w *warnings) observe(event any) {
	if letter, ok := event.(*actor.DeadLetter); ok {
		w.note(letter.To, letter.Message, letter.Reason)
	}
}

// note logs that message was not delivered, if the reason shows that its type is unsendable and the type is new.
func (w *warnings) note(to *actor.PID, message any, reason error) {
	if !wire.Unsendable(reason) && !errors.Is(reason, ErrReplyLost) {
		return
	}
	typ := fmt.Sprintf("%T", message)
	if b, ok := message.(Bounced); ok {
		typ = b.Type
	}
	if w.first(typ) {
		w.system.Logger().Warn("remote: cannot send a message to another node", "type", typ, "to", to, "cause", reason)
	}
}

// first reports whether a warning should be logged for key, and remembers the key.
func (w *warnings) first(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.logged[key] || len(w.logged) >= maxWarned {
		return false
	}
	w.logged[key] = true
	return true
}
