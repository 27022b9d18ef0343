package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// probeTimeout is the timeout of -probe.
const probeTimeout = 3 * time.Second

// readiness is a gRPC health service that reports whether the member is ready.
type readiness struct {
	*health.Server

	ready atomic.Pointer[func() error] // nil until the member has joined
}

// serveHealth returns a health service and the option that adds it to the member's port.
// The service reports SERVING while the member is ready, between the calls to track and
// Shutdown.
func serveHealth() (*readiness, remote.Option) {
	r := &readiness{Server: health.NewServer()}
	_ = r.refresh()
	return r, remote.WithService(&grpc_health_v1.Health_ServiceDesc, r)
}

// Check reports the member's current readiness.
func (r *readiness) Check(ctx context.Context, in *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	_ = r.refresh()
	return r.Server.Check(ctx, in)
}

var errNotUp = errors.New("member: not up yet")

// refresh updates the serving status. It returns the reason why the member is not ready, or
// nil.
func (r *readiness) refresh() error {
	why := errNotUp
	if ready := r.ready.Load(); ready != nil {
		why = (*ready)()
	}
	status := grpc_health_v1.HealthCheckResponse_SERVING
	if why != nil {
		status = grpc_health_v1.HealthCheckResponse_NOT_SERVING
	}
	r.SetServingStatus("", status)
	return why
}

// readinessInterval is how often the serving status is updated for watchers.
const readinessInterval = time.Second

// track keeps the serving status in sync with ready until ctx is done. It logs a warning
// if the member is not ready twice in a row. At first it waits for slowJoinThreshold instead,
// because a new cluster's first lease takes more than a second. It returns early if the member is stranded.
func (r *readiness) track(ctx context.Context, ready func() error, logger *slog.Logger) (stranded error) {
	r.ready.Store(&ready)
	tick := time.NewTicker(readinessInterval)
	defer tick.Stop()
	missed, limit := 0, 1+int(slowJoinThreshold/readinessInterval) // consecutive failed checks
	for {
		if why := r.refresh(); errors.Is(why, cluster.ErrStranded) {
			return why
		} else if why == nil {
			if missed >= limit {
				logger.Info("ready again")
			}
			missed, limit = 0, 2
		} else if missed++; missed == limit {
			logger.Warn("not ready", "error", why)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// slowJoinThreshold is how long joining may take before a warning is logged.
const slowJoinThreshold = 3 * time.Second

// startNode calls begin, which is Join or Connect, without a timeout. If the call is
// slow, it logs what the node is waiting for.
func startNode(ctx context.Context, begin func(context.Context) error, ready func() error, logger *slog.Logger) error {
	logged := make(chan struct{})
	timer := time.AfterFunc(slowJoinThreshold, func() {
		defer close(logged)
		if why := ready(); why != nil {
			logger.Warn("not ready", "error", why)
		}
	})
	defer func() {
		if !timer.Stop() {
			<-logged
		}
	}()
	return begin(ctx)
}

// runProbe implements -probe.
func (c *config) runProbe(ctx context.Context, out io.Writer) error {
	config, err := c.tls.clientConfig(c.probe)
	if err != nil {
		return err
	}
	secure := insecure.NewCredentials()
	if config != nil {
		secure = credentials.NewTLS(config)
	}
	return probe(ctx, c.probe, secure, out)
}

// probe checks the health of the member at target. If target is a URL, probe fetches it
// and copies the response to out instead. It provides health checks in container images
// that contain no other program.
func probe(ctx context.Context, target string, secure credentials.TransportCredentials, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if strings.Contains(target, "://") {
		return fetch(ctx, target, out)
	}
	conn, err := grpc.NewClient("passthrough:///"+target, grpc.WithTransportCredentials(secure), grpc.WithNoProxy())
	if err != nil {
		return fmt.Errorf("member: probe %s: %w", target, err)
	}
	defer conn.Close()
	answer, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	if err != nil {
		return fmt.Errorf("member: probe %s: %w", target, err)
	}
	fmt.Fprintln(out, answer.GetStatus())
	if answer.GetStatus() != grpc_health_v1.HealthCheckResponse_SERVING {
		return fmt.Errorf("member: %s is not ready; see its log for the reason", target)
	}
	return nil
}

func fetch(ctx context.Context, url string, out io.Writer) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return fmt.Errorf("member: probe %s: %w", url, err)
	}
	client := &http.Client{Transport: new(http.Transport)} // bypass any HTTP proxy
	defer client.CloseIdleConnections()
	response, err := client.Do(request)
	if err != nil {
		return fmt.Errorf("member: probe: %w", err)
	}
	defer response.Body.Close()
	_, err = io.Copy(out, response.Body)
	if response.StatusCode != http.StatusOK {
		err = errors.Join(err, fmt.Errorf("member: probe %s: %s", url, response.Status))
	}
	return err
}
