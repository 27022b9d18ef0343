package service

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"syscall"
	"time"
)

const (
	delayFlag = "shutdown-delay"
	// kubernetesDelay is the default delay behind a Kubernetes Service, which keeps sending
	// requests to a pod for a moment after SIGTERM.
	kubernetesDelay = 5 * time.Second
	// forwardingTime is how long the parent process may take to forward a signal.
	forwardingTime = time.Second
)

// defineDelay defines -shutdown-delay, unless the program has its own flag of that name.
func (c *config) defineDelay(flags *flag.FlagSet) {
	if flags.Lookup(delayFlag) != nil {
		return
	}
	c.hasDelayFlag = true
	flags.DurationVar(&c.shutdownDelay, delayFlag, 0, "`duration` for which a stopping member keeps serving while it reports that "+
		"it is not ready; SIGINT or a second SIGTERM ends the delay (default: "+kubernetesDelay.String()+
		" with -provider kubernetes and a non-loopback -api or -gateway, or else 0)")
}

// completeDelay checks -shutdown-delay, and fills in its default.
func (c *config) completeDelay() error {
	if c.shutdownDelay < 0 {
		return fmt.Errorf("member: -shutdown-delay %v must not be negative; use 0 for no delay", c.shutdownDelay)
	}

	unset := c.hasDelayFlag && !c.isChosen(delayFlag)
	if unset && c.provider.name == providerKubernetes && (isPublic(c.api.address) || isPublic(c.gateway.address)) {
		c.shutdownDelay = kubernetesDelay
	}
	return nil
}

// delayShutdown waits for -shutdown-delay, or until SIGINT or a second SIGTERM. The signals
// include the one that began the shutdown, if any.
func (c *config) delayShutdown(signals <-chan os.Signal, logger *slog.Logger) {
	if c.shutdownDelay == 0 {
		return
	}
	logger.Info("serving until the shutdown delay ends", "delay", c.shutdownDelay.String())
	elapsed := time.After(c.shutdownDelay)
	var terminated time.Time
	for {
		select {
		case <-elapsed:
			return
		case s := <-signals:
			switch {
			case s == syscall.SIGTERM && terminated.IsZero():
				terminated = time.Now()
			case s == syscall.SIGTERM && c.parent && time.Since(terminated) < forwardingTime:
				// A signal to the whole process group arrives again through the parent.
			default:
				return
			}
		}
	}
}

// closeConnections returns a handler that closes each connection after its response once
// unready is done, so that the caller reconnects to another member. It leaves idle connections
// open, unlike [http.Server.SetKeepAlivesEnabled], because a request may be on its way.
func closeConnections(unready context.Context, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if unready.Err() != nil {
			w.Header().Set("Connection", "close") // GOAWAY in HTTP/2
		}
		next.ServeHTTP(w, r)
	})
}
