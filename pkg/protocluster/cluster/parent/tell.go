package parent

import (
	"cmp"
	"context"
	"crypto/tls"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/renewal"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
)

// Config configures a parent process. Zero fields select the defaults.
type Config struct {
	// TLS is the configuration that the member passes to remote.WithTLS, or nil if the
	// cluster does not use TLS.
	TLS *tls.Config
	// Logger records how the child exited and how many members were notified. The default
	// is [slog.Default].
	Logger *slog.Logger
}

// notifyTimeout is the timeout for notifying the members. A later report is useless, because
// the lease will have expired.
const notifyTimeout = time.Second

// complete returns a copy of c with defaults filled in.
func (c *Config) complete() *Config {
	d := Config{}
	if c != nil {
		d = *c
	}
	d.Logger = logs.Patient(cmp.Or(d.Logger, slog.Default())) // a blocked log must not stop the parent from exiting
	return &d
}

// notify concurrently notifies the monitors that the child has exited.
func (c *Config) notify(child *parentlink.Child, pid int, reason string) {
	others := child.Others()
	if len(others) == 0 {
		return // the child left the cluster or never joined
	}
	ctx, cancel := context.WithTimeout(context.Background(), notifyTimeout) //nolint:forbidigo // Run has no context to inherit
	defer cancel()
	var telling sync.WaitGroup
	var known atomic.Int64
	var failure atomic.Pointer[error]
	for _, address := range others {
		telling.Go(func() {
			switch members, err := c.notifyOne(ctx, address, child.Secret()); {
			case err != nil:
				failure.Store(&err)
			case members > 0:
				known.Add(1)
			}
		})
	}
	telling.Wait()
	about := []any{"process", pid, "reason", reason, "told", known.Load(), "of", len(others)}
	if err := failure.Load(); err != nil {
		about = append(about, "error", *err)
	}
	c.Logger.Warn("parent: member process exited", about...)
}

// notifyOne notifies the member at address, and returns how many members of its view ran in
// the child.
func (c *Config) notifyOne(ctx context.Context, address, secret string) (members uint32, err error) {
	secure := insecure.NewCredentials()
	if c.TLS != nil {
		config := renewal.Follow(c.TLS)()
		config.MinVersion = max(config.MinVersion, tls.VersionTLS13)
		secure = credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(secure), grpc.WithNoProxy(),
		grpc.WithDisableServiceConfig())
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	answer, err := seatpb.NewSeatClient(conn).Ended(ctx, &seatpb.Ending{Secret: secret})
	return answer.GetMembers(), err
}
