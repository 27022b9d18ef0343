package persistence

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// An inDoubtSave holds the one-way messages and publications of a save whose outcome is unknown, as after a timeout.
//
// Suppose that a handler debits an account and sends a credit to another grain, and that its save times out. The caller retries. If the
// save was not applied, the handler runs again, so sending the credit now would pay twice. If it was applied, the handler doesn't run
// again, so dropping the credit would lose it. The credit therefore waits until a later read of the record shows which has happened.
//
// That read is made by a background task, or by the identity's next activation on this member, whichever comes first.
type inDoubtSave struct {
	versionBefore uint64 // the version of the record that the save was to replace
	writer        uint64 // the save's random Writer, which the record has if the save was applied
	cause         error  // the error with which the save has failed

	sends     []grains.HeldSend
	published []grains.Publication

	resolveOnce sync.Once
	isResolved  atomic.Bool // set within resolveOnce, so that the background task can stop
}

// The background task reads the record every rereadEvery. If maxRereads answers show no change, the store is unlikely to apply the save.
const (
	rereadEvery = 2 * time.Second
	maxRereads  = 30
)

// keepInDoubt takes the one-way messages and publications of steps, whose save has failed with cause but may have been applied. If there
// are any, it starts the background task.
func (b *batch) keepInDoubt(steps []*finishedStep, cause error) {
	save := &inDoubtSave{versionBefore: b.saver.version, writer: b.saver.lastWriter, cause: cause}
	for _, finished := range steps {
		b.replier.endSends(finished.sends, func(m grains.HeldSend) { save.sends = append(save.sends, m) })
		save.published = append(save.published, finished.published...)
		finished.sends = nil
		finished.published = nil
	}
	if len(save.sends) == 0 && len(save.published) == 0 {
		return
	}

	kind, id := b.Kind, b.nodeIdentity() // the task must not refer to b, which would keep the whole activation in memory
	kind.inDoubtSaves.Store(id, save)
	resolve := func(stored driver.Record) {
		save.resolve(stored)
		kind.inDoubtSaves.CompareAndDelete(id, save)
	}

	started := b.client.Node().Internal(hooks.Key{}).Go("save in doubt", func(ctx context.Context) { resolve(kind.reread(ctx, id, save)) })
	if !started { // the node is shutting down
		resolve(driver.Record{})
	}
}

// reread is the background task. It returns the identity's record once its version has changed, or the zero Record if it gives up.
func (k *Kind) reread(ctx context.Context, where nodeIdentity, save *inDoubtSave) driver.Record {
	answers := 0
	for answers < maxRereads && background.Sleep(ctx, rereadEvery) && !save.isResolved.Load() {
		attempt, cancel := context.WithTimeout(ctx, storeclient.Timeout)
		stored, err := k.backend.Store.Load(attempt, where.id, actor.Token{})
		cancel()
		if err != nil {
			continue // an outage doesn't count toward maxRereads
		}

		if stored.Version != save.versionBefore {
			return stored
		}
		answers++
	}
	return driver.Record{}
}

// resolveDoubt is called when an activation has loaded the record stored. It resolves any save that the previous activation on this member
// has left in doubt, before the new one can send or save anything.
func (i *activationInfo) resolveDoubt(stored driver.Record) {
	if save, ok := i.inDoubtSaves.LoadAndDelete(i.nodeIdentity()); ok {
		save.(*inDoubtSave).resolve(stored)
	}
}

// resolve sends the messages and publications if the save is the latest one in stored, and otherwise reports them as lost. Only its first
// call has an effect.
func (s *inDoubtSave) resolve(stored driver.Record) {
	s.resolveOnce.Do(func() {
		s.isResolved.Store(true)
		applied := stored.Version > s.versionBefore && stored.Writer == s.writer

		for _, message := range s.sends {
			if applied {
				message.Send()
			} else {
				message.Drop(s.cause)
			}
		}
		for _, publication := range s.published {
			if applied {
				publication.Send()
			} else {
				publication.Lose(s.cause)
			}
		}
	})
}
