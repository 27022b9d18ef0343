package grain

import "context"

// A reader on the streamSender's own node takes messages straight from its queue. That saves a request and a future for each
// message, and the memory of a window of them.

// attachLocal is the request of such a reader. The reply is the *streamSender.
type attachLocal struct{}

func (o *streamSender) attachLocal() *streamSender {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.ready = make(chan struct{}, 1)
	return o
}

// capacity returns the size of the buffer. That of a local reader includes the messages that it would have requested.
// The caller must hold o.mu.
func (o *streamSender) capacity() int {
	if o.ready != nil {
		return streamBuffer + o.extra + window
	}
	return streamBuffer + o.extra
}

// wakeLocal wakes the local reader, if there is one. The caller must hold o.mu.
func (o *streamSender) wakeLocal() {
	select {
	case o.ready <- struct{}{}:
	default:
	}
}

// take waits for the next message or the final reply. It returns false if ctx is done first.
func (o *streamSender) take(ctx context.Context) (reply any, ok bool) {
	for {
		if reply := o.poll(); reply != nil {
			return reply, true
		}
		select {
		case <-o.ready:
		case <-ctx.Done():
			return nil, false
		}
	}
}

// poll is like take, but returns nil instead of waiting.
func (o *streamSender) poll() any {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.queue) == 0 && !o.endHeld {
		return o.last
	}
	if len(o.queue) == o.held {
		return nil
	}
	message := messageOf(o.queue[0])
	o.queue[0] = nil
	o.queue = o.queue[1:]
	o.extra = max(o.extra-1, 0)
	o.wakeSenders()
	return message
}
