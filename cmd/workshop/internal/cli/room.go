package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
)

// NotifyRoom reports a verdict to the room, if the learner has joined one. It ignores
// errors, which must not interrupt the learner's work.
func (a *App) NotifyRoom(ctx context.Context, v *report.Verdict) {
	if !a.Room.Begin(ctx) {
		return
	}
	where, err := a.RoomPosition(v.Exercise)
	if err != nil {
		return
	}
	if v.Crash != nil {
		where.Mistake = string(v.Crash.Kind)
	} else if v.Misconception != nil {
		where.Mistake = v.Misconception.Misconception
	}
	a.Room.Report(ctx, where)
}

// RoomPosition returns what the room is told about the learner's work on e. An early pass doesn't count.
func (a *App) RoomPosition(e *course.Exercise) (room.Where, error) {
	s, err := a.Tracker.LoadState(e)
	if s == learner.Passed && !a.Tracker.IsPresumed(e) {
		return room.Where{Exercise: e.ID, State: room.Solved}, err
	}
	return room.Where{Exercise: e.ID, State: room.Working}, err
}

// CloseReporter prints a one-line notice if the last update did not reach the room.
func (a *App) CloseReporter() {
	if err := a.Room.Close(); err != nil {
		fmt.Fprintf(a.Term.Stderr, "(Could not update the room: %s. You can ignore this, or run \"go tool workshop leave\".)\n",
			RoomCause(err))
	}
}

// RoomCause returns the room error that err wraps, without network details, or err itself
// if it wraps none.
func RoomCause(err error) error {
	for _, known := range []error{
		room.ErrNoResponse, room.ErrNotRoom, room.ErrWrongCode, room.ErrUnknownExercise, room.ErrBusy, room.ErrFull,
	} {
		if errors.Is(err, known) {
			return known
		}
	}
	return err
}
