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
		"spare":    (*lifecycle).spare,
		"stop":     (*lifecycle).stop,
		"drain":    func(l *lifecycle) { l.escalate(drained) },
		"finish":   func(l *lifecycle) { l.escalate(finished) },
		"displace": func(l *lifecycle) { l.escalate(displaced) },
		"drop":     func(l *lifecycle) { l.escalate(dropped) },
		"move":     func(l *lifecycle) { l.advance(mustMove) },
		"stay":     func(l *lifecycle) { l.advance(stayBegun) },
		"endStay":  func(l *lifecycle) { l.advance(stayOver) },
	}
	type state struct {
		how                       end
		move                      move
		ending, mayServe, staying bool
	}
	for steps, want := range map[string]state{
		"":                       {mayServe: true},
		"stop":                   {ending: true},
		"evict":                  {how: evicted, ending: true, mayServe: true},
		"evict spare":            {mayServe: true},
		"evict drain spare":      {how: drained, ending: true},
		"drain finish":           {how: finished, ending: true},
		"finish displace drain":  {how: displaced, ending: true},
		"drop displace":          {how: dropped, ending: true},
		"move":                   {move: mustMove, mayServe: true},
		"move stay move":         {move: stayBegun, mayServe: true, staying: true},
		"evict move stay":        {how: evicted, move: stayBegun, ending: true, mayServe: true, staying: true},
		"evict move stay spare":  {move: stayBegun, mayServe: true, staying: true},
		"move stay endStay stay": {move: stayOver, mayServe: true},
		"move stay stop":         {move: stayBegun, ending: true},
		"move stay drop":         {how: dropped, move: stayBegun, ending: true},
	} {
		var l lifecycle
		for step := range strings.FieldsSeq(steps) {
			transitions[step](&l)
		}
		assert.Equal(t, want, state{l.how, l.move, l.ending(), l.mayKeepServing(), l.staying()}, "after %q", steps)
	}
}

func TestLifecycle_Start(t *testing.T) {
	errReported, errFailed, errFenced := errors.New("reported"), errors.New("failed"), errors.New("fenced")
	transitions := map[string]func(*lifecycle){
		"report": func(l *lifecycle) { l.report(errReported) },
		"serve":  func(l *lifecycle) { l.settle(serving, nil) },
		"fail":   func(l *lifecycle) { l.settle(failed, errFailed) },
		"fence":  func(l *lifecycle) { l.settle(fenced, errFenced) },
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
	assert.Equal(t, []bool{true, false, false}, []bool{l.escalate(finished), l.escalate(finished), l.escalate(drained)})
	assert.Equal(t, []bool{true, false, false}, []bool{l.advance(stayBegun), l.advance(stayBegun), l.advance(mustMove)})
}

func TestLifecycle_SpareWakesLookups(t *testing.T) {
	var l lifecycle
	l.evict()
	outcome := l.eviction
	assert.False(t, outcome.IsOpen())
	l.spare()
	assert.True(t, outcome.IsOpen())
	assert.Zero(t, l)
}
