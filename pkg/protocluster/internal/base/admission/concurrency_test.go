package admission_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/admission"
)

// saveFor makes a save that takes d, half of it for the attempt that succeeds.
func saveFor(w *admission.ConcurrencyLimiter, d time.Duration) {
	s := w.Begin(new(admission.Ticket))
	<-time.After(d)
	w.Served(d / 2)
	w.End(s, d)
}

func TestConcurrencyLimiter_PassesOnPlacesThatAreNotUsed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, called := new(admission.ConcurrencyLimiter), make(chan int, 4)
		saveFor(w, 4*time.Second) // leaves two places
		go saveFor(w, time.Minute)
		go saveFor(w, 4*time.Second)
		synctest.Wait()
		const stopped, canceled, slow, last = 0, 1, 2, 3
		var turns [4]admission.Ticket
		for i := range turns {
			assert.True(t, w.Join(&turns[i], false, func() bool { called <- i; return i != stopped }))
		}
		w.Cancel(&turns[canceled])
		began := time.Now()
		assert.Equal(t, []int{stopped, slow, last}, []int{<-called, <-called, <-called})
		assert.Equal(t, 5500*time.Millisecond, time.Since(began))
		<-time.After(time.Minute)
		assert.False(t, w.Full())
	})
}

func TestConcurrencyLimiter_IgnoresASaveThatWasOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := new(admission.ConcurrencyLimiter)
		time.AfterFunc(time.Second, func() { saveFor(w, time.Millisecond) })
		saveFor(w, 4*time.Second)
		for range 10 {
			go saveFor(w, time.Millisecond)
		}
		synctest.Wait()
		assert.False(t, w.Full())
		<-time.After(time.Second)
	})
}

func TestConcurrencyLimiter_HasNoLimitOnceTheStoreStopsMakingProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, called := new(admission.ConcurrencyLimiter), make(chan int, 4)
		saveFor(w, 4*time.Second) // leaves two places
		for range 2 {
			s := w.Begin(new(admission.Ticket))
			time.AfterFunc(13*time.Second, func() { w.End(s, 13*time.Second) })
		}
		for i := range 4 {
			assert.True(t, w.Join(new(admission.Ticket), i == 3, func() bool { called <- i; return true }))
		}
		began := time.Now()
		assert.Equal(t, []int{3, 0, 1, 2}, []int{<-called, <-called, <-called, <-called})
		assert.Equal(t, 13*time.Second, time.Since(began))
		w.Served(time.Millisecond)
		assert.False(t, w.Overloaded(), "after a quick save")
	})
}

func TestConcurrencyLimiter_HasNoLimitForAStoreWithoutAQueue(t *testing.T) {
	for _, latency := range []time.Duration{time.Millisecond, 1900 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			w := new(admission.ConcurrencyLimiter)
			for range 500 {
				s := w.Begin(new(admission.Ticket))
				time.AfterFunc(latency, func() {
					w.Served(latency)
					w.End(s, latency)
				})
				<-time.After(10 * time.Millisecond)
				assert.False(t, w.Full(), latency)
			}
			<-time.After(latency)
		})
	}
}

func TestConcurrencyLimiter_KeepsUpWithAStoreThatBecomesDistant(t *testing.T) {
	for name, latency := range map[string]func(i int) time.Duration{
		"step":   func(i int) time.Duration { return time.Duration(300+1500*min(i/200, 1)) * time.Millisecond },
		"jitter": func(i int) time.Duration { return time.Duration(1500+i*37%400) * time.Millisecond },
	} {
		synctest.Test(t, func(t *testing.T) {
			const saves, settled = 3000, 2000
			w, heldBack := new(admission.ConcurrencyLimiter), 0
			for i := range saves {
				if !w.Full() {
					s := w.Begin(new(admission.Ticket))
					time.AfterFunc(latency(i), func() {
						w.Served(latency(i))
						w.End(s, latency(i))
					})
				} else if i >= settled {
					heldBack++
				}
				<-time.After(10 * time.Millisecond)
			}
			assert.Zero(t, heldBack, name)
			<-time.After(2 * time.Second)
		})
	}
}

func TestConcurrencyLimiter_DoesNotTakeAnOccasionalSlowSaveForAnOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := new(admission.ConcurrencyLimiter)
		time.AfterFunc(500*time.Millisecond, func() { w.Served(time.Millisecond) })
		<-time.After(time.Second)
		w.Served(time.Second)
		assert.False(t, w.Overloaded(), "after a slow save that a quick one has overtaken")

		w.Served(250 * time.Millisecond)
		assert.True(t, w.Overloaded(), "while a queue may be growing")
		<-time.After(3500 * time.Millisecond)
		assert.False(t, w.Overloaded(), "when the save of a locked row times out")
	})
}

// fill begins saves until w is full or has limit of them, and ends them all after d. It returns their number.
func fill(w *admission.ConcurrencyLimiter, limit int, d time.Duration) int {
	var saves []admission.Save
	for len(saves) < limit && !w.Full() {
		saves = append(saves, w.Begin(new(admission.Ticket)))
	}
	<-time.After(d)
	for _, s := range saves {
		w.Served(d)
		w.End(s, d)
	}
	return len(saves)
}

func TestConcurrencyLimiter_FollowsTheSpeedOfTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, quick = 1000, 300 * time.Millisecond
		w := new(admission.ConcurrencyLimiter)
		fill(w, 1, quick)
		fill(w, 40, 3*time.Second)
		assert.Equal(t, 22, fill(w, limit, 3*time.Second), "after 40 saves have taken twice the target")
		assert.Equal(t, 13, fill(w, limit, quick), "after 22 have")
		assert.Equal(t, 24, fill(w, limit, quick), "a save with time to spare adds a place")

		<-time.After(13 * time.Second)
		assert.Equal(t, limit, fill(w, limit, time.Millisecond), "once the overload is over")
		w.Served(quick)
		assert.Equal(t, limit, fill(w, limit, quick), "the next one starts without a limit")
	})
}

func TestConcurrencyLimiter_LimitsAQueueThatIsStillGrowing(t *testing.T) {
	for saves, want := range map[int]int{10: 1000, 20: 32} { // a few saves don't wait for each other
		synctest.Test(t, func(t *testing.T) {
			w := new(admission.ConcurrencyLimiter)
			fill(w, 1, 200*time.Millisecond)
			var last admission.Save
			for range saves {
				last = w.Begin(new(admission.Ticket))
			}
			<-time.After(time.Second)
			w.Served(time.Second)
			w.End(last, time.Second)
			assert.Equal(t, want, min(saves-1+fill(w, 1000, time.Second), 1000))
		})
	}
}

// A distant store never stops counting as overloaded, so only growth can lift the limit.
func TestConcurrencyLimiter_RecoversAlthoughSlowHandlersReserveItsPlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const handler, latency, messages = 1400 * time.Millisecond, 600 * time.Millisecond, 6000
		w := new(admission.ConcurrencyLimiter)
		fill(w, 1, latency)
		fill(w, 20, 3*time.Second)
		var running sync.WaitGroup
		for range messages {
			turn := new(admission.Ticket)
			run := func() bool {
				running.Go(func() {
					<-time.After(handler)
					s := w.Begin(turn)
					<-time.After(latency)
					w.Served(latency)
					w.End(s, latency)
				})
				return true
			}
			if !w.Join(turn, false, run) {
				run()
			}
			<-time.After(10 * time.Millisecond)
		}
		began := time.Now()
		running.Wait()
		assert.Less(t, time.Since(began), 2*(handler+latency), "time until the last message has been saved")
	})
}

func TestConcurrencyLimiter_GetsItsShareBeforeNewRequests(t *testing.T) {
	const size, slow = 22, 3 * time.Second
	for _, row := range []struct {
		name            string
		succeeded       time.Duration // the time of the successful attempts that have made the store count as overloaded
		pace            time.Duration
		saves, requests int // in progress
		begun, passed   bool
		rejected        bool
	}{
		{name: "requests have their half", succeeded: slow, pace: 20 * time.Millisecond, saves: size, requests: size, rejected: true},
		{name: "requests have less", succeeded: slow, pace: 20 * time.Millisecond, saves: size, requests: size - 1},
		{name: "the window has room", succeeded: slow, pace: 20 * time.Millisecond, saves: size - 1, requests: 3 * size},
		{name: "the request has begun", succeeded: slow, pace: 20 * time.Millisecond, saves: size, requests: size, begun: true},
		{name: "it has passed an earlier check", succeeded: slow, pace: 20 * time.Millisecond, saves: size, requests: size, passed: true},
		{name: "the queue has drained", succeeded: slow, pace: 10 * time.Millisecond, saves: size, requests: size},
		{name: "locked rows in a distant store", succeeded: time.Second, pace: 20 * time.Millisecond, saves: size, requests: size},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := admission.NewStore(4 * time.Second)
			s.SaveLimiter.Served(time.Second)
			var saves []admission.Save
			for range 40 {
				saves = append(saves, s.SaveLimiter.Begin(new(admission.Ticket)))
			}
			<-time.After(slow)
			for _, save := range saves {
				s.SaveLimiter.Served(row.succeeded)
				s.SaveLimiter.End(save, slow)
			}
			for range row.saves {
				s.SaveLimiter.Begin(new(admission.Ticket))
			}
			for range row.saves + row.requests {
				s.Writes.Enter(time.Now())
			}
			<-time.After(row.pace)
			s.Writes.Served(time.Now(), 1, size, row.succeeded)
			_, ok := s.Writes.Admit(admission.Request{Left: 5 * time.Second, Begun: row.begun, Passed: row.passed})
			assert.Equal(t, row.rejected, !ok, row.name)
		})
	}
}
