package link

import (
	"cmp"
	"log/slog"
	"maps"
	"net"
	"strings"
	"sync"
	"time"
)

// A warningLog logs warnings about connections. A peer that can't be reached fails again at every attempt, so each distinct warning is
// logged at most once per warningInterval. It is safe for concurrent use.
type warningLog struct {
	clock  *clock
	logger func() *slog.Logger

	mu     sync.Mutex
	logged map[warning]time.Duration // when each was last logged
}

// A warning is what makes two log entries count as the same.
type warning struct {
	text, peer string
	kind       string // of failure
}

const (
	warningInterval = time.Minute // minimum interval between identical warnings
	maxWarnings     = 1024        // distinct warnings per interval
)

// warn logs text, unless it has done so recently for the same peer and the same kind of failure. peer may be empty. attrs are further
// keys and values for the log entry.
func (wl *warningLog) warn(text, peer string, why diagnosis, attrs ...any) {
	// The text of an error may differ each time, as by a port number. The hint is the same for all failures of one kind.
	kind := cmp.Or(why.hint, why.text)
	if !wl.shouldLog(warning{text, peer, kind}, wl.clock.elapsed()) {
		return
	}

	if peer != "" {
		attrs = append(attrs, "peer", peer)
	}
	wl.logger().Warn("remote: "+text, append(attrs, "cause", why.String())...)
}

// shouldLog reports whether w may be logged at the time now, and if so records that it has been.
func (wl *warningLog) shouldLog(w warning, now time.Duration) bool {
	wl.mu.Lock()
	defer wl.mu.Unlock()
	isOld := func(_ warning, at time.Duration) bool { return now-at >= warningInterval }
	if at, logged := wl.logged[w]; logged && !isOld(w, at) {
		return false
	}

	// Limit the distinct warnings too, so that a peer can't fill the disk by varying them.
	if len(wl.logged) >= maxWarnings {
		maps.DeleteFunc(wl.logged, isOld)
	}
	if len(wl.logged) >= maxWarnings {
		return false
	}

	wl.logged[w] = now
	return true
}

// logHandshakeError logs an incoming TLS handshake that has failed because of TLS itself, as when either side has rejected the other's
// certificate. It ignores other failures, such as that of a health check that only opens the port.
func (wl *warningLog) logHandshakeError(conn net.Conn, err error) {
	if why := diagnose(err); strings.Contains(why.text, "tls: ") || strings.Contains(why.text, "x509: ") {
		wl.warn("incoming connection failed", hostOf(conn.RemoteAddr()), why)
	}
}

// hostOf returns the host of a. The port of an incoming connection differs each time, so it would make every warning distinct.
func hostOf(a net.Addr) string {
	host, _, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	return host
}
