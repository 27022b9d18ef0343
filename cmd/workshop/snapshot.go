package main

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

// snapshot holds the fingerprints of exercises at one moment. The watch command compares
// snapshots to detect that a file was saved.
type snapshot map[*course.Exercise]string

func takeSnapshot(exercises []*course.Exercise) (snapshot, error) {
	prints := snapshot{}
	for _, e := range exercises {
		mark, err := progress.Fingerprint(e)
		if err != nil {
			return nil, err
		}
		prints[e] = mark
	}
	return prints, nil
}

// saved returns the exercise whose code changed between before and now. It returns e if
// no exercise or several exercises changed, or if e is a lab that imports the changed
// code.
func saved(e *course.Exercise, before, now snapshot) *course.Exercise {
	var changed []*course.Exercise
	for one, mark := range now {
		if old, known := before[one]; known && old != mark && one.HasCode() {
			changed = append(changed, one)
		}
	}
	if len(changed) != 1 || !e.HasCode() && before[e] != now[e] {
		return e
	}
	return changed[0]
}

// poll is the interval at which watch checks for changes. Polling works on every file
// system, including container mounts and network drives.
const poll = 300 * time.Millisecond

// await waits for a key, or for a file to differ from s. It returns the key, or "" for a
// change.
func (s snapshot) await(ctx context.Context, keys <-chan string) (string, error) {
	ticker := time.NewTicker(poll)
	defer ticker.Stop()
	exercises := slices.Collect(maps.Keys(s))
	var files *progress.Monitor // of files that are known to match s, or nil
	for {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case key, open := <-keys:
			if open {
				return key, nil
			}
			keys = nil // input is closed; keep watching files
		case <-ticker.C:
			if files != nil && !files.Changed() {
				continue
			}
			files, _ = progress.NewMonitor(exercises) // before the snapshot, so that no save falls between the two
			if now, err := takeSnapshot(exercises); err != nil {
				files = nil // an editor may be replacing a file
			} else if !maps.Equal(now, s) {
				return "", nil
			}
		}
	}
}

// errSaved reports that the code changed while it was being tested.
var errSaved = errors.New("a file was saved")

// untilSaved runs work, canceling it and returning errSaved if a file changes. That way
// the learner does not have to wait for an infinite loop that has already been fixed.
func (s snapshot) untilSaved(ctx context.Context, work func(context.Context) error) error {
	working, giveUp := context.WithCancelCause(ctx)
	var poller sync.WaitGroup
	poller.Go(func() {
		if _, err := s.await(working, nil); err == nil {
			giveUp(errSaved)
		}
	})
	err := work(working)
	giveUp(nil)
	poller.Wait()
	if errors.Is(err, context.Canceled) {
		return context.Cause(working)
	}
	return err
}
