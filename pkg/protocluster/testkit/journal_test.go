package testkit_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestExplore_ChecksApply(t *testing.T) {
	type Ledger struct {
		Day     int
		Updated time.Time
	}
	type Entry struct {
		Last bool
		At   time.Time
	}
	for _, row := range []struct {
		name, field string
		apply       func(*Ledger, *Entry)
	}{
		{"time in the event", "", func(l *Ledger, e *Entry) { l.Updated = e.At }},
		{"clock", "Ledger.Updated", func(l *Ledger, _ *Entry) { l.Updated = time.Now() }},
		{"date", "Ledger.Day", func(l *Ledger, _ *Entry) { l.Day = time.Now().Day() }},
		{"expiry", "Ledger.Day", func(l *Ledger, e *Entry) {
			if time.Since(e.At) < 24*time.Hour {
				l.Day++
			}
		}},
		{"overwritten", "Ledger.Updated", func(l *Ledger, e *Entry) {
			if l.Updated = time.Now(); e.Last {
				l.Updated = e.At
			}
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			ledger := actor.PropsFromFunc(func(ctx actor.Context) {
				if last, ok := ctx.Message().(bool); ok {
					state.Raise(ctx, &Entry{last, time.Now()})
					ctx.Respond(true)
				}
			})
			s := small(scenario(func(store state.Store) []cluster.Kind {
				return []cluster.Kind{cluster.NewKind("ledger", ledger, state.KeepJournal(store, state.Journal[Ledger, Entry]{Apply: row.apply}))}
			}, sendAll(id("ledger", "a"), false, true), func(context.Context, *cluster.Cluster) error { return nil }))
			r := testkit.Search(t, s, "lose@saved:ledger/a#1")
			assert.Equal(t, row.field != "", r.Failed, r.Text)
			if r.Failed {
				assert.Contains(t, r.Text, `the Apply function of kind "ledger" is not deterministic`)
				assert.Contains(t, r.Text, row.field+` has another value after the event {"Last":false`)
			}
		})
	}
}
