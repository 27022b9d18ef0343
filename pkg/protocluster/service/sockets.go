package service

import (
	"context"
	"net/http"
	"strings"
	"sync"
)

// sockets tracks the running handlers of WebSocket requests. They take over their connections, so [http.Server.Shutdown]
// neither ends them nor waits for them.
type sockets struct {
	mu      sync.Mutex
	running int
	none    chan struct{} // closed when running returns to zero; nil before the first handler
}

// track wraps next so that the context of a WebSocket request ends when leaving does. It ignores other upgrades, such as
// h2c, which some clients offer with every ordinary request.
func (s *sockets) track(leaving context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(strings.ToLower(r.Header.Get("Upgrade")), "websocket") {
			next.ServeHTTP(w, r)
			return
		}
		s.add(1)
		defer s.add(-1)
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		defer context.AfterFunc(leaving, cancel)()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

func (s *sockets) add(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == 0 {
		s.none = make(chan struct{})
	}
	s.running += n
	if s.running == 0 {
		close(s.none)
	}
}

// wait returns when no handler is running, or when ctx is done.
func (s *sockets) wait(ctx context.Context) {
	s.mu.Lock()
	none := s.none
	s.mu.Unlock()
	if none == nil {
		return
	}
	select {
	case <-none:
	case <-ctx.Done():
	}
}
