package watch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// poll is the interval at which watch checks for changes. Polling works on every file
// system, including container mounts and network drives.
const poll = 300 * time.Millisecond

// glance is the interval for the file that was saved last, which is usually the next to be saved.
const glance = poll / 6

// awaitChange waits for a key, or for a file to differ from s. It returns the key, or "" for a
// change.
func awaitChange(ctx context.Context, s learner.Snapshot, keys <-chan string) (string, error) {
	ticker := time.NewTicker(glance)
	defer ticker.Stop()
	exercises := slices.Collect(maps.Keys(s))
	var files *progress.Monitor // of files that are known to match s, or nil
	for elapsed := glance; ; elapsed += glance {
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case key, open := <-keys:
			if open {
				return cmp.Or(key, runKey), nil
			}
			keys = nil // input is closed; keep watching files
		case <-ticker.C:
			pollIsDue := elapsed%poll == 0
			mayDiffer := files == nil || files.NewestChanged() || pollIsDue && files.Changed()
			if !mayDiffer {
				continue
			}
			files, _ = progress.NewMonitor(exercises) // before the snapshot, so that no save falls between the two
			if now, err := learner.TakeSnapshot(exercises); err != nil {
				files = nil // an editor may be replacing a file
			} else if !maps.Equal(now, s) {
				return "", nil
			}
		}
	}
}

// runUntilChange runs work, and cancels it as soon as a key arrives or a file differs from s. That way the learner does not have to wait
// for an infinite loop that has already been fixed. It returns the key, if there was one. To be canceled so is not an error.
func runUntilChange(ctx context.Context, s learner.Snapshot, keys <-chan string, work func(context.Context) error) (key string, err error) {
	working, cancel := context.WithCancel(ctx)
	stopPolling := terminal.Background(ctx, func(ctx context.Context) {
		defer cancel()
		key, _ = awaitChange(ctx, s, keys)
	})
	err = work(working)
	stopPolling()
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return key, cmp.Or(ctx.Err(), err)
}
