package bubble_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	bubble "github.com/protocluster/workshop/chapters/chapter5/02_bubble"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
)

// flaws selects the bugs of a sweeper. The zero value is correct.
type flaws struct {
	limit        time.Duration // caps the idle timeout
	late         bool          // doubles the idle timeout
	lag          time.Duration // extends the idle timeout
	byFirstPut   bool          // only the first Put counts as a use
	keepsDropped bool          // reports dropped keys but keeps their entries
	all          bool          // removes all entries when one expires
	byAge        bool          // Get doesn't count as a use
	keeps        bool          // calls forgotten but keeps the entry
	again        bool          // calls forgotten twice
	never        bool          // never expires entries
	pins         bool          // never expires an entry that has been read
	calculates   int           // iterations of busywork per sweep
}

// sweeper is a cache that checks all its entries once a second.
type sweeper struct {
	flaws
	idle      time.Duration
	forgotten func(key string)
	stop      chan struct{}
	sweeping  sync.WaitGroup

	mu     sync.Mutex
	values map[string]*value
}

type value struct {
	text     string
	used     time.Time
	read     bool
	reported bool // reported as forgotten, but kept
}

func openSweeper(f flaws) bubble.Open {
	return func(idle time.Duration, forgotten func(key string)) bubble.Cache {
		if f.limit > 0 {
			idle = min(idle, f.limit)
		}
		if f.late {
			idle *= 2
		}
		s := &sweeper{flaws: f, idle: idle + f.lag, forgotten: forgotten, stop: make(chan struct{}), values: map[string]*value{}}
		s.sweeping.Go(s.run)
		return s
	}
}

func (s *sweeper) run() {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	var again []string
	for {
		select {
		case <-s.stop:
			return
		case now := <-every.C:
			gone := s.sweep(now)
			for _, key := range slices.Concat(gone, again) {
				s.forgotten(key)
			}
			if again = nil; s.again {
				again = gone
			}
		}
	}
}

func (s *sweeper) sweep(now time.Time) (gone []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n := range s.calculates {
		now = now.Add(time.Duration(n % 2)).Add(-time.Duration(n % 2))
	}
	for key, v := range s.values {
		if !s.never && !v.reported && (!s.pins || !v.read) && now.Sub(v.used) >= s.idle {
			gone = append(gone, key)
		}
	}
	if s.all && len(gone) > 0 {
		gone = nil
		for key := range s.values {
			gone = append(gone, key)
		}
	}
	slices.Sort(gone)
	for _, key := range gone {
		s.forget(key)
	}
	return gone
}

func (s *sweeper) forget(key string) {
	if s.keeps {
		s.values[key].reported = true
		return
	}
	delete(s.values, key)
}

func (s *sweeper) Put(key, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v := s.values[key]; v != nil && s.byFirstPut {
		v.text = text
		return
	}
	s.values[key] = &value{text: text, used: time.Now()}
}

func (s *sweeper) Get(key string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.values[key]
	if v == nil {
		return "", false
	}
	v.read = true
	if !s.byAge {
		v.used = time.Now()
	}
	return v.text, true
}

func (s *sweeper) Drop(key string) {
	s.mu.Lock()
	v, kept := s.values[key]
	if kept && s.keepsDropped {
		v.reported = true
	} else {
		delete(s.values, key)
	}
	s.mu.Unlock()
	if kept {
		s.forgotten(key)
	}
}

func (s *sweeper) Close() {
	close(s.stop)
	s.sweeping.Wait()
}

// timers is a cache with one timer per key. It calls forgotten from a separate goroutine.
type timers struct {
	idle      time.Duration
	removed   chan string
	notifiers sync.WaitGroup

	mu     sync.Mutex
	values map[string]string
	alarms map[string]*time.Timer
}

func openTimers(idle time.Duration, forgotten func(key string)) bubble.Cache {
	c := &timers{idle: idle, removed: make(chan string, 1000), values: map[string]string{}, alarms: map[string]*time.Timer{}}
	relayed := make(chan string)
	c.notifiers.Go(func() {
		defer close(relayed)
		for key := range c.removed {
			relayed <- key
		}
	})
	c.notifiers.Go(func() {
		for key := range relayed {
			forgotten(key)
		}
	})
	return c
}

func (c *timers) Put(key, text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values[key] = text
	c.use(key)
}

// use resets the timer for key. c.mu must be held.
func (c *timers) use(key string) {
	if old := c.alarms[key]; old != nil {
		old.Stop()
	}
	var alarm *time.Timer
	alarm = time.AfterFunc(c.idle, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.alarms[key] == alarm {
			c.forget(key)
		}
	})
	c.alarms[key] = alarm
}

// forget removes key. c.mu must be held.
func (c *timers) forget(key string) {
	if alarm := c.alarms[key]; alarm != nil {
		alarm.Stop()
		delete(c.alarms, key)
		delete(c.values, key)
		c.removed <- key
	}
}

func (c *timers) Get(key string) (string, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	text, kept := c.values[key]
	if kept {
		c.use(key)
	}
	return text, kept
}

func (c *timers) Drop(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forget(key)
}

func (c *timers) Close() {
	c.mu.Lock()
	for _, alarm := range c.alarms {
		alarm.Stop()
	}
	clear(c.alarms)
	c.mu.Unlock()
	close(c.removed)
	c.notifiers.Wait()
}

func subject(name, does string, open bubble.Open) judge.Subject {
	return judge.Subject{Name: name, Does: does, Test: func(t *testing.T) { bubble.TestCache(t, open) }}
}

var (
	expiresEarly   = subject("loses-patience", "caps the idle timeout at 30s", openSweeper(flaws{limit: 30 * time.Second}))
	expiresLate    = subject("forgets-late", "expires entries after twice the idle timeout", openSweeper(flaws{late: true}))
	expiresAll     = subject("forgets-all", "removes all entries when one expires", openSweeper(flaws{all: true}))
	ignoresReads   = subject("forgets-what-is-read", "expires entries that are still being read", openSweeper(flaws{byAge: true}))
	keepsExpired   = subject("only-says-so", "reports entries as forgotten but keeps them", openSweeper(flaws{keeps: true}))
	reportsTwice   = subject("tells-twice", "reports every expired entry twice", openSweeper(flaws{again: true}))
	neverExpires   = subject("never-forgets", "never expires entries", openSweeper(flaws{never: true}))
	pinsWhatIsRead = subject("pins-what-is-read", "never expires an entry that has been read", openSweeper(flaws{pins: true}))
	lags           = subject("lags", "expires entries five seconds late", openSweeper(flaws{lag: 5 * time.Second}))
	ignoresWrites  = subject("ignores-writes", "expires entries that are still being written", openSweeper(flaws{byFirstPut: true}))
	keepsDropped   = subject("keeps-dropped", "reports dropped entries but keeps them", openSweeper(flaws{keepsDropped: true}))

	// witness is not a cache. It reports how the learner's test calls Open.
	witness = subject("witness", "", func(idle time.Duration, _ func(string)) bubble.Cache {
		panic(fmt.Sprintf("in a bubble: %v, short timeout: %v", time.Now().Year() == 2000, idle <= 30*time.Second))
	})
	slow = subject("slow", "is slow", openSweeper(flaws{calculates: 1000}))
)

func TestMain(m *testing.M) {
	judge.Main(m, []judge.Subject{
		subject("sweeper", "", openSweeper(flaws{})), subject("timers", "", openTimers),
		expiresEarly, expiresLate, expiresAll, ignoresReads, keepsExpired, reportsTwice, neverExpires, pinsWhatIsRead, slow,
		lags, ignoresWrites, keepsDropped, witness,
	})
}
