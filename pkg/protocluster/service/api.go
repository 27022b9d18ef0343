package service

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/hostcheck"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/writetimeout"
)

// apiConfig holds the flags of the public HTTP port.
type apiConfig struct {
	address   string // "" means disabled
	origins   string
	hosts     string
	plaintext bool
	nextFree  bool // whether address is the default, and so may be replaced if it is in use

	listener net.Listener // if set, it replaces the address; tests use a simulated network
}

func (c *apiConfig) flags(flags *flag.FlagSet, address string) {
	usage := "`host:port` to serve the hosted kinds on over HTTP and JSON; with -tls-cert, callers need a client certificate"
	if address == "" {
		usage += " (default: disabled)"
	}
	flags.StringVar(&c.address, "api", address, usage)
	flags.StringVar(&c.origins, "api-origins", "", "comma-separated `origins` of other sites whose pages may call -api, "+
		"such as https://shop.example")
	flags.StringVar(&c.hosts, "api-hosts", "", "comma-separated host `names` that requests to -api may use, such as "+
		"localhost,shop.example, to prevent DNS rebinding; IP addresses are always allowed, and * allows any name "+
		"(default: localhost, and any name over TLS)")
	flags.BoolVar(&c.plaintext, "api-plaintext", false, "serve -api without TLS or client certificates even with -tls-cert, "+
		"for use behind a proxy")
}

func (c *apiConfig) check(clientFlag string) error {
	if c.address == "" {
		return nil
	}
	if clientFlag != "" {
		return fmt.Errorf("member: -api cannot be used with %s, which runs a client", clientFlag)
	}
	if _, _, err := net.SplitHostPort(c.address); err != nil {
		return fmt.Errorf("member: invalid -api %q: %w; use host:port, such as 127.0.0.1:8080", c.address, err)
	}
	if err := hostcheck.Names(program.List(c.hosts)).Validate(); err != nil {
		return fmt.Errorf("member: -api-hosts: %w", err)
	}
	return nil
}

// checkHost wraps next so that it rejects requests for names that -api-hosts does not allow.
func (c *apiConfig) checkHost(next http.Handler) http.Handler {
	allowed := hostcheck.Names(program.List(c.hosts))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := allowed.Check(r, "-api-hosts (or MEMBER_API_HOSTS)")
		if err == nil {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Grain-Outcome", "not-executed")
		w.WriteHeader(http.StatusForbidden)
		body := map[string]string{"code": "permission_denied", "message": "member: " + err.Error()}
		_ = json.NewEncoder(w).Encode(body) //nolint:errchkjson // fails only if the caller is gone
	})
}

// listen opens the port. If the default port is in use, typically by another copy of the
// service, it takes the first free one of the next nine.
func (c *apiConfig) listen(ctx context.Context, logger *slog.Logger) (net.Listener, error) {
	if c.listener != nil {
		return c.listener, nil
	}
	listener, err := listenTCP(ctx, c.address)
	if err == nil {
		return listener, nil
	}
	host, port, _ := splitAddress(c.address)
	for next := port + 1; c.nextFree && next < port+10; next++ {
		if listener, err := listenTCP(ctx, net.JoinHostPort(host, strconv.Itoa(next))); err == nil {
			logger.Warn("the default -api port is in use, so using another", "default", port, "port", next)
			return listener, nil
		}
	}
	return nil, fmt.Errorf("member: -api %s: %w; choose another port", c.address, err)
}

// apiHandler returns the handler for the typed grains among kinds and for the program's own
// routes. The routes have their own mux, so that their patterns cannot conflict with the
// grains' paths.
func (c *config) apiHandler(leaving context.Context, node *cluster.Cluster, kinds []cluster.Kind, limits gateway.Limits) (
	http.Handler, error,
) {
	mux, routes := http.NewServeMux(), http.NewServeMux()
	for _, add := range c.program.Routes {
		add(routes, node)
	}
	public := writetimeout.Handler(routes, limits.WriteTimeout)
	typed := slices.DeleteFunc(slices.Clone(kinds), func(k cluster.Kind) bool { return k.Service == nil })
	if len(typed) == 0 {
		return refuseExcess(c.api.checkHost(public), nil), nil
	}
	opts := append([]gateway.Option{
		gateway.WithInterceptors(nil, untilLeaving(leaving)), gateway.WithOrigins(program.List(c.api.origins)...),
		gateway.WithHosts(hostcheck.Any), // checkHost covers the public routes too
	}, c.gateway.options...)
	grains, err := gateway.NewHandler(node, typed, limits, opts...)
	if err != nil {
		return nil, err
	}
	if len(c.program.Routes) == 0 {
		return refuseExcess(c.api.checkHost(grains), grains.(originPolicy)), nil
	}
	for _, k := range typed {
		for _, name := range grainoptions.ServiceNames(k.Service) {
			mux.Handle("/"+name+"/", grains)
		}
	}
	mux.Handle("/grain.js", grains)
	withRoute := grains.(interface{ HasRoute(r *http.Request) bool })
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if withRoute.HasRoute(r) {
			grains.ServeHTTP(w, r)
		} else {
			public.ServeHTTP(w, r)
		}
	})
	return refuseExcess(c.api.checkHost(mux), grains.(originPolicy)), nil
}

// serveAPI starts the public HTTP server. It stops keeping connections alive when unready is
// done, and ends the grains' streams and the WebSocket requests when leaving is done. The returned function stops the
// server after waiting briefly for requests in flight.
func (c *config) serveAPI(unready, leaving context.Context, node *cluster.Cluster, config *cluster.Config, logger *slog.Logger) (
	stop func(), err error,
) {
	if c.api.address == "" {
		return func() {}, nil
	}
	limits := c.gateway.pool.fit(c.gateway.limits())
	handler, err := c.apiHandler(leaving, node, config.Kinds, limits)
	if err != nil {
		return nil, fmt.Errorf("member: -api: %w", err)
	}
	var open sockets
	server, scheme := limits.HTTPServer(closeConnections(unready, open.track(leaving, handler))), "http"
	server.ErrorLog = slog.NewLogLogger(logger.Handler(), slog.LevelWarn)
	watchConnections(server)
	serve := server.Serve
	if config.Remote.TLS != nil && !c.api.plaintext {
		server.TLSConfig, err = c.gateway.forCallers(config.Remote.TLS)
		if err != nil {
			return nil, err
		}
		serve, scheme = func(l net.Listener) error { return server.ServeTLS(l, "", "") }, "https"
	}
	listener, err := c.api.listen(leaving, logger)
	if err != nil {
		return nil, err
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		p := &port{Listener: listener, node: node, pool: c.gateway.pool, answers: true}
		if err := serve(p); !errors.Is(err, http.ErrServerClosed) {
			logger.Error("API server failed", "error", err)
		}
	})
	logger.Info("api", "url", scheme+"://"+listener.Addr().String()+"/", "streams", cmp.Or(limits.MaxStreams, limits.MaxCalls))
	return sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(leaving), gracePeriod)
		defer cancel()
		if server.Shutdown(ctx) != nil {
			_ = server.Close() // the listener is already closed
		}
		open.wait(ctx)
		serving.Wait()
	}), nil
}
