package consul

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/viewstore"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/keepalive"
)

// deregisterAfter is how long a check may stay critical before the agent deregisters the
// service. It is Consul's minimum.
const deregisterAfter = "1m"

// serviceSuffix follows the cluster's name in the default service name.
// protoactor-go treats every healthy instance of the service that is named after
// its cluster as a member, and the instance's tags as the kinds that it hosts.
const serviceSuffix = "-protocluster"

// A registration is the service and health check that show a member in Consul's catalog.
type registration struct {
	store      *store
	service    *api.AgentServiceRegistration
	output     string // output of the health check
	registered bool   // as far as is known; owned by the renewer while it runs
	token      string // the token of the latest registration; owned like registered
	renewer    *keepalive.Renewer
}

// Show implements [cluster.Store]. It starts a goroutine that runs until Close.
func (s *store) Show(ctx context.Context, m cluster.Member) error {
	if err := s.showMu.Lock(ctx); err != nil {
		return s.lockFailed("wait for another call", err)
	}
	defer s.showMu.Unlock()
	a := s.registration(m)
	if old := s.shown; old != nil {
		old.renewer.Stop()
		if old.service.ID != a.service.ID {
			if err := old.deregister(ctx); err != nil {
				s.log.Warn("consul: failed to deregister the previous member ID; it will expire on its own", "error", err)
			}
		}
	}
	err := a.register(ctx)
	if err == nil {
		s.showing.Works()
	} else {
		s.showing.Failed()
	}
	a.renewer = keepalive.Start(ctx, s.showing, a.pass)
	s.shown = a
	return err
}

// deregister undoes Show.
func (s *store) deregister(ctx context.Context) error {
	if err := s.showMu.Lock(ctx); err != nil {
		return s.lockFailed("wait for another call", err)
	}
	defer s.showMu.Unlock()
	if s.shown == nil {
		return nil
	}
	s.shown.renewer.Stop()
	if err := s.shown.deregister(ctx); err != nil {
		return err
	}
	s.shown = nil
	return nil
}

func (s *store) registration(m cluster.Member) *registration {
	a := &registration{store: s, output: fmt.Sprintf("%s, hosts %d kinds", m.Status, len(m.Kinds))}
	a.service = &api.AgentServiceRegistration{
		ID:   viewstore.Segment(cmp.Or(s.service, s.cluster)) + "-" + viewstore.Segment(m.ID),
		Name: cmp.Or(s.service, s.cluster+serviceSuffix),
		Tags: m.Kinds,
		Meta: map[string]string{"member": m.ID, "status": m.Status.String()},
	}
	a.service.Check = &api.AgentServiceCheck{
		CheckID: "service:" + a.service.ID, Name: "member heartbeat", TTL: ttl.String(), Status: api.HealthPassing,
		DeregisterCriticalServiceAfter: deregisterAfter,
	}
	host, digits, _ := net.SplitHostPort(m.Address)
	a.service.Address = host
	a.service.Port, _ = strconv.Atoi(digits)
	return a
}

// pass marks the check as passing, and registers the service if the agent does not have
// it. It also registers the service after the token has changed, because the agent keeps
// using a registration's token to update the catalog, even once that token is revoked.
func (a *registration) pass(ctx context.Context) error {
	if !a.registered || a.token != a.store.tokens.now() {
		return a.register(ctx)
	}
	err := a.store.Agent().UpdateTTLOpts(a.service.Check.CheckID, a.output, api.HealthPassing, new(api.QueryOptions).WithContext(ctx))
	if unknown(err) {
		a.registered = false
		return a.register(ctx)
	}
	return a.failed("update the health check of", err)
}

// register registers the service. If the token may not use the default name, it
// falls back to the cluster's name, which existing ACL policies grant.
func (a *registration) register(ctx context.Context) error {
	a.token = a.store.tokens.now()
	err := a.registerAs(ctx, a.service.Name)
	if a.store.service == "" && errors.Is(err, cluster.ErrDenied) && a.registerAs(ctx, a.store.cluster) == nil {
		a.store.log.Info("consul: the token may not register the default service, so the cluster's name is used instead",
			"missing_rule", serviceRule(a.service.Name))
		err = nil
	}
	a.registered = err == nil
	return err
}

func (a *registration) registerAs(ctx context.Context, name string) error {
	service := *a.service
	service.Name = name
	if name == a.store.cluster {
		// Keep a protoactor-go cluster of the same name from placing actors here.
		service.Tags = nil
		for _, kind := range a.service.Tags {
			service.Tags = append(service.Tags, "kind:"+kind)
		}
	}
	return a.failed("register", a.store.Agent().ServiceRegisterOpts(&service, api.ServiceRegisterOpts{}.WithContext(ctx)))
}

// deregister removes the service. It is not an error if the service is already gone.
func (a *registration) deregister(ctx context.Context) error {
	err := a.store.Agent().ServiceDeregisterOpts(a.service.ID, new(api.QueryOptions).WithContext(ctx))
	if unknown(err) {
		return nil
	}
	return a.failed("deregister", err)
}

func (a *registration) failed(doing string, err error) error {
	if err == nil {
		return nil
	}
	return a.store.failed(doing+" "+a.service.ID, serviceRule(a.service.Name), err)
}

// unknown reports whether err means that the agent does not have the service or its
// check. Either the agent lost its state, or another agent now has its address. Consul
// versions before 1.10 report this with status 500.
func unknown(err error) bool {
	status, ok := errors.AsType[api.StatusError](err)
	return ok && (status.Code == http.StatusNotFound ||
		strings.Contains(status.Body, "does not have associated TTL") || strings.Contains(status.Body, "Unknown service"))
}
