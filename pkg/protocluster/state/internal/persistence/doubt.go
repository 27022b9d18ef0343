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
	writer        uint64 // the number that identifies the save; the record has it as its Writer if the save was applied
	cause         error  // the error with which the save has failed

	sends     []grains.HeldSend // the one-way messages
	published []grains.Publication

	resolveOnce sync.Once
	isResolved  atomic.Bool // set within resolveOnce, so that the background task can stop
}

// The background task reads the record every rereadEvery. After maxRereads reads that show no change, it assumes that the save has failed.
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

	// Leave the save in the Kind, where the next activation looks for it.
	kind, id := b.Kind, b.nodeIdentity() // the task must not refer to b, which would keep the whole activation in memory
	kind.inDoubtSaves.Store(id, save)
	resolve := func(stored driver.Record) {
		save.resolve(stored)
		kind.inDoubtSaves.CompareAndDelete(id, save)
	}

	started := b.client.Node().Internal(hooks.Key{}).Go("save in doubt", func(ctx context.Context) { resolve(kind.reread(ctx, id, save)) })
	if !started { // the node is shutting down, so give up: the zero Record counts as a save that was not applied
		resolve(driver.Record{})
	}
}

// reread is the background task. It returns the identity's record once its version has changed, or the zero Record if it gives up.
func (k *Kind) reread(ctx context.Context, where nodeIdentity, save *inDoubtSave) driver.Record {
	for unchangedReads := 0; unchangedReads < maxRereads; {
		if !background.Sleep(ctx, rereadEvery) {
			break // the node is shutting down
		}
		if save.isResolved.Load() {
			break // the next activation was first
		}

		attempt, cancel := context.WithTimeout(ctx, storeclient.Timeout)
		stored, err := k.backend.Store.Load(attempt, where.id, actor.Token{}) // without a token, the read fences no activation
		cancel()
		if err != nil {
			continue // an outage doesn't count toward maxRereads
		}

		if stored.Version != save.versionBefore {
			return stored
		}
		unchangedReads++
	}
	return driver.Record{}
}

// resolveDoubt resolves any save that the previous activation on this member has left in doubt. The new activation calls it with the
// record that it has loaded, before it can send or save anything.
func (i *activationInfo) resolveDoubt(stored driver.Record) {
	if save, ok := i.inDoubtSaves.LoadAndDelete(i.nodeIdentity()); ok {
		save.(*inDoubtSave).resolve(stored)
	}
}

// resolve sends the messages and publications if s is the last save that the stored record has received, and otherwise reports them as
// lost. Only its first call has an effect.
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
