package activation

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLifecycle_Transitions(t *testing.T) {
	transitions := map[string]func(*lifecycle){
		"evict":    (*lifecycle).evict,
		"spare":    (*lifecycle).cancelEviction,
		"stop":     (*lifecycle).markStopping,
		"drain":    func(l *lifecycle) { l.escalate(stopAfterQueue) },
		"finish":   func(l *lifecycle) { l.escalate(stopAfterCurrent) },
		"displace": func(l *lifecycle) { l.escalate(stopNow) },
		"drop":     func(l *lifecycle) { l.escalate(stopWithoutSaving) },
		"move":     func(l *lifecycle) { l.advance(mustMove) },
		"stay":     func(l *lifecycle) { l.advance(deferring) },
		"endStay":  func(l *lifecycle) { l.advance(deferralOver) },
	}
	type state struct {
		how                       stopMode
		move                      move
		ending, mayServe, staying bool
	}
	for steps, want := range map[string]state{
		"":                       {mayServe: true},
		"stop":                   {ending: true},
		"evict":                  {how: stopIfIdle, ending: true, mayServe: true},
		"evict spare":            {mayServe: true},
		"evict drain spare":      {how: stopAfterQueue, ending: true},
		"drain finish":           {how: stopAfterCurrent, ending: true},
		"finish displace drain":  {how: stopNow, ending: true},
		"drop displace":          {how: stopWithoutSaving, ending: true},
		"move":                   {move: mustMove, mayServe: true},
		"move stay move":         {move: deferring, mayServe: true, staying: true},
		"evict move stay":        {how: stopIfIdle, move: deferring, ending: true, mayServe: true, staying: true},
		"evict move stay spare":  {move: deferring, mayServe: true, staying: true},
		"move stay endStay stay": {move: deferralOver, mayServe: true},
		"move stay stop":         {move: deferring, ending: true},
		"move stay drop":         {how: stopWithoutSaving, move: deferring, ending: true},
	} {
		var l lifecycle
		for step := range strings.FieldsSeq(steps) {
			transitions[step](&l)
		}
		assert.Equal(t, want, state{l.mode, l.move, l.ending(), l.mayKeepServing(), l.isDeferred()}, "after %q", steps)
	}
}

func TestLifecycle_Start(t *testing.T) {
	errReported, errFailed, errFenced := errors.New("reported"), errors.New("failed"), errors.New("fenced")
	transitions := map[string]func(*lifecycle){
		"report": func(l *lifecycle) { l.setStartError(errReported) },
		"serve":  func(l *lifecycle) { l.setStartResult(serving, nil) },
		"fail":   func(l *lifecycle) { l.setStartResult(failed, errFailed) },
		"fence":  func(l *lifecycle) { l.setStartResult(fenced, errFenced) },
	}
	for steps, want := range map[string]lifecycle{
		"report":            {start: starting, err: errReported},
		"report serve":      {start: serving},
		"serve report fail": {start: serving},
		"report fail serve": {start: failed, err: errFailed},
		"fence report fail": {start: fenced, err: errFenced},
	} {
		var l lifecycle
		for step := range strings.FieldsSeq(steps) {
			transitions[step](&l)
		}
		assert.Equal(t, want, l, "after %q", steps)
	}
}

func TestLifecycle_ReportsOnlyChanges(t *testing.T) {
	var l lifecycle
	assert.Equal(t, []bool{true, false, false}, []bool{l.escalate(stopAfterCurrent), l.escalate(stopAfterCurrent), l.escalate(stopAfterQueue)})
	assert.Equal(t, []bool{true, false, false}, []bool{l.advance(deferring), l.advance(deferring), l.advance(mustMove)})
}

func TestLifecycle_SpareWakesLookups(t *testing.T) {
	var l lifecycle
	l.evict()
	outcome := l.eviction
	assert.False(t, outcome.IsOpen())
	l.cancelEviction()
	assert.True(t, outcome.IsOpen())
	assert.Zero(t, l)
}
