// Package planted has a lock with three methods that let two goroutines take it at once. Each has one gap between its check and its
// action, which the scheduler hardly ever uses on one processor.
package planted

import "sync/atomic"

// A Lock counts its holders.
type Lock struct {
	holders atomic.Int32
}

// TakeWithStatements checks and then acts.
func (l *Lock) TakeWithStatements() bool {
	if l.holders.Load() > 0 {
		return false
	}
	return l.holders.Add(1) > 0
}

// TakeWithCase has its gap before the condition of a case.
func (l *Lock) TakeWithCase() bool {
	switch {
	case l.holders.Load() > 0:
	case l.holders.Add(1) > 0:
		return true
	}
	return false
}

// TakeWithElseIf has its gap before an else if.
func (l *Lock) TakeWithElseIf() bool {
	if l.holders.Load() > 0 {
		return false
	} else if n := l.holders.Add(1); n > 0 {
		return true
	} else {
		return false
	}
}

// TakeCorrectly has no gap.
func (l *Lock) TakeCorrectly() bool {
	return l.holders.Add(1) == 1
}

// Step lets a test pass one site often.
func (l *Lock) Step() int32 {
	return l.holders.Add(1)
}
