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

// While a save is in doubt, its record is read every rereadEvery. After maxRereads answers, the store is unlikely to apply it.
const (
	rereadEvery = 2 * time.Second
	maxRereads  = 30
)

// An inDoubtSave holds the one-way messages and publications of a save whose outcome is unknown, until a later read of the record shows
// whether the store has applied it. They can be neither sent nor dropped before: a caller's retry runs the handler again only if it hasn't.
type inDoubtSave struct {
	versionBefore uint64 // the version of the record that the save was to replace
	writer        uint64 // the Writer that the record has if the save was applied
	cause         error
	sends         []grains.HeldSend
	published     []grains.Publication

	resolveOnce sync.Once
	isResolved  atomic.Bool // set within resolveOnce
}

// resolve sends what d holds if the save is the latest one in stored, and otherwise reports it as lost.
func (d *inDoubtSave) resolve(stored driver.Record) {
	d.resolveOnce.Do(func() {
		d.isResolved.Store(true)
		applied := stored.Version > d.versionBefore && stored.Writer == d.writer
		for _, m := range d.sends {
			if applied {
				m.Send()
			} else {
				m.Drop(d.cause)
			}
		}
		for _, p := range d.published {
			if applied {
				p.Send()
			} else {
				p.Lose(d.cause)
			}
		}
	})
}

// keepInDoubt takes the messages and publications of steps, whose save has failed with cause and may have been applied.
func (b *batch) keepInDoubt(steps []*finishedStep, cause error) {
	d := &inDoubtSave{versionBefore: b.saver.version, writer: b.saver.lastWriter, cause: cause}
	for _, e := range steps {
		b.replier.endSends(e.sends, func(m grains.HeldSend) { d.sends = append(d.sends, m) })
		d.published = append(d.published, e.published...)
		e.sends = nil
		e.published = nil
	}
	if len(d.sends) == 0 && len(d.published) == 0 {
		return
	}

	k, at := b.Kind, b.nodeIdentity() // so that the task doesn't keep the activation in memory
	k.inDoubtSaves.Store(at, d)
	end := func(stored driver.Record) {
		d.resolve(stored)
		k.inDoubtSaves.CompareAndDelete(at, d)
	}
	if !b.client.Node().Internal(hooks.Key{}).Go("save in doubt", func(ctx context.Context) { end(k.reread(ctx, at, d)) }) {
		end(driver.Record{})
	}
}

// resolveDoubt resolves any doubt about the identity's previous activation on this member, before the new one can send or save.
func (i *activationInfo) resolveDoubt(stored driver.Record) {
	if d, ok := i.inDoubtSaves.LoadAndDelete(i.nodeIdentity()); ok {
		d.(*inDoubtSave).resolve(stored)
	}
}

// reread returns the record of the identity once its version has changed. It returns the zero Record if it gives up.
func (k *Kind) reread(ctx context.Context, at nodeIdentity, d *inDoubtSave) driver.Record {
	for answers := 0; answers < maxRereads && background.Sleep(ctx, rereadEvery); {
		if d.isResolved.Load() {
			break
		}

		attempt, cancel := context.WithTimeout(ctx, storeclient.Timeout)
		stored, err := k.backend.Store.Load(attempt, at.id, actor.Token{})
		cancel()
		if err != nil {
			continue
		}
		if stored.Version != d.versionBefore {
			return stored
		}
		answers++
	}
	return driver.Record{}
}
