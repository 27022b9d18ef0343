package actor

// watches records the watches that an actor takes part in, in both directions. The zero
// value has none.
type watches struct {
	watchers pidSet // the actors and futures to notify when the actor stops
	watching pidSet // the PIDs that the actor passed to Watch
}

// end removes the watch that m ends, if any, and returns m with the PID that was passed to
// Watch. key identifies m.Who.
func (w *watches) end(key pidKey, m *Terminated) (_ *Terminated, watched bool) {
	who, watched := w.watching[key]
	delete(w.watching, key)
	if watched && !who.Equal(m.Who) {
		m = &Terminated{Who: who, Reason: m.Reason}
	}
	return m, watched
}

// notify sends m to the watchers of self, which has stopped, and cancels its watches
// of other actors.
func (w *watches) notify(self *PID, m *Terminated, send func(to *PID, m SystemMessage)) {
	for _, watcher := range w.watchers {
		send(watcher, m)
	}
	for _, who := range w.watching {
		send(who, &Unwatch{Watcher: self})
	}
}

// A pidSet is a set of PIDs. The zero value is empty.
type pidSet map[pidKey]*PID

func (s *pidSet) add(key pidKey, pid *PID) {
	if *s == nil {
		*s = make(pidSet, 1)
	}
	(*s)[key] = pid
}

func (c *cell) addWatcher(w *PID) {
	if c.parent != nil && w == &c.parent.pid {
		return // the parent is always notified
	}
	c.ensureExtras().watches.watchers.add(w.key(), w)
}

func (c *cell) removeWatcher(w *PID) {
	if c.extras != nil {
		delete(c.extras.watches.watchers, w.key())
	}
}

// handleTerminated delivers m if the actor is still watching m.Who.
func (c *cell) handleTerminated(m *Terminated) {
	if c.extras == nil {
		return
	}
	if m, watched := c.extras.watches.end(c.system.key(m.Who), m); watched {
		c.deliverTerminated(m)
	}
}

// notifyWatchers sends *Terminated to the parent and to all watchers, including those whose
// Watch is still queued. The parent is notified first, so that its own Watch does not
// produce a duplicate.
func (c *cell) notifyWatchers() {
	terminated := &Terminated{Who: &c.pid, Reason: c.extras.stopReason}
	if p := c.parent; p != nil {
		p.postSystem(inTurn(func() { p.childEnded(c, terminated) }))
	}
	for _, m := range c.systemMailbox.Close() {
		if w, ok := m.(*Watch); ok {
			c.addWatcher(w.Watcher)
		}
	}
	c.extras.watches.notify(&c.pid, terminated, c.system.sendSystem)
	c.extras = nil
}

// deliverTerminated delivers m now, or queues it until the actor can run. A stopping actor
// does not receive it.
func (c *cell) deliverTerminated(m *Terminated) {
	switch {
	case c.isActive() && c.mayHandleNext():
		c.invokeLifecycle(m)
	case c.phase < stopping:
		var one messages
		one.Add(m, senderAndMeta{})
		c.putBack(one)
	}
}
