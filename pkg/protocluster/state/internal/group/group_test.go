package group_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/group"
)

var errBad = errors.New("one of them is bad")

// slow takes a second for a batch, doubles what it gets, and notes the batches.
type slow struct {
	group.Group[int, int, int]

	mu      sync.Mutex
	batches [][]int
}

func newSlow() *slow {
	s := &slow{}
	s.Most, s.Parallel, s.Within = 3, 1, time.Minute
	s.Alone = func(err error) bool { return errors.Is(err, errBad) }
	s.Run = func(ctx context.Context, batch []*group.Call[int, int, int]) error {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
		var all []int
		bad := false
		for _, c := range batch {
			all = append(all, c.In)
			c.Out = 2 * c.In
			bad = bad || c.In < 0
		}
		s.mu.Lock()
		s.batches = append(s.batches, all)
		s.mu.Unlock()
		if bad {
			return errBad
		}
		return nil
	}
	return s
}

// call makes calls one after another, each on a goroutine of its own, and returns what
// becomes of them.
func (s *slow) call(ctx context.Context, keys, ins []int) []error {
	var all sync.WaitGroup
	errs := make([]error, len(ins))
	for i, in := range ins {
		all.Go(func() {
			out, err := s.Do(ctx, keys[i], in)
			if err == nil && out != 2*in {
				err = errors.New("another call's result")
			}
			errs[i] = err
		})
		synctest.Wait()
	}
	all.Wait()
	return errs
}

func TestGroup_CallsThatComeMeanwhileGoTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		begin := time.Now()
		for _, err := range s.call(t.Context(), []int{1, 2, 2, 3, 4, 5}, []int{1, 2, 3, 4, 5, 6}) {
			require.NoError(t, err)
		}
		assert.Equal(t, [][]int{{1}, {2, 4, 5}, {3, 6}}, s.batches, "one of each key, and no more than three")
		assert.Equal(t, 3*time.Second, time.Since(begin))
	})
}

func TestGroup_ABadCallFailsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		errs := s.call(t.Context(), []int{1, 2, 3, 4}, []int{1, 2, -3, 4})
		for i, err := range errs {
			if i == 2 {
				require.ErrorIs(t, err, errBad)
			} else {
				require.NoError(t, err)
			}
		}
	})
}

func TestGroup_WhoWaitsNoLonger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second/2)
		defer cancel()
		errs := s.call(ctx, []int{1, 2}, []int{1, 2})
		require.ErrorIs(t, errs[0], context.DeadlineExceeded)
		require.NotErrorIs(t, errs[0], actor.ErrNotDelivered, "it was on its way")
		require.ErrorIs(t, errs[1], actor.ErrNotDelivered, "it had not begun")
		s.Close()
		assert.Equal(t, [][]int{{1}}, s.batches, "what was withdrawn is not done")
		_, err := s.Do(t.Context(), 1, 1)
		require.ErrorIs(t, err, group.ErrClosed)
	})
}

func TestGroup_ABatchIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlow()
		defer s.Close()
		s.Within = time.Millisecond
		_, err := s.Do(t.Context(), 1, 1)
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}
