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
	"github.com/protocluster/workshop/pkg/protocluster/internal/upkeep"
)

// forgetAfter is when the agent drops the service of a node that does not pass
// its check: the least that Consul takes.
const forgetAfter = "1m"

// serviceSuffix follows the cluster's name in the default service name.
// protoactor-go treats every healthy instance of the service that is named after
// its cluster as a member, and the instance's tags as the kinds that it hosts.
const serviceSuffix = "-protocluster"

// appearance is a service with a check, by which people see a member in Consul.
type appearance struct {
	store      *store
	service    *api.AgentServiceRegistration
	output     string // of the check
	registered bool   // as far as known; the keeper's while that runs
	keeper     *upkeep.Keeper
}

// Show implements cluster.Store. It starts a goroutine, which Close ends.
func (s *store) Show(ctx context.Context, m cluster.Member) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	defer s.end()
	a := s.appearance(m)
	if old := s.shown; old != nil {
		old.keeper.Stop()
		if old.service.ID != a.service.ID {
			if err := old.deregister(ctx); err != nil {
				s.log.Warn("consul: a former self stays visible for a while", "error", err)
			}
		}
	}
	err := a.register(ctx)
	if err == nil {
		s.showing.Works()
	} else {
		s.showing.Failed()
	}
	a.keeper = upkeep.Keep(ctx, s.showing, a.pass)
	s.shown = a
	return err
}

// hide ends what Show began.
func (s *store) hide(ctx context.Context) error {
	if err := s.begin(ctx); err != nil {
		return err
	}
	defer s.end()
	if s.shown == nil {
		return nil
	}
	s.shown.keeper.Stop()
	if err := s.shown.deregister(ctx); err != nil {
		return err
	}
	s.shown = nil
	return nil
}

func (s *store) appearance(m cluster.Member) *appearance {
	a := &appearance{store: s, output: fmt.Sprintf("%s, hosts %d kinds", m.Status, len(m.Kinds))}
	a.service = &api.AgentServiceRegistration{
		ID:   segment(cmp.Or(s.service, s.cluster)) + "-" + segment(m.ID),
		Name: cmp.Or(s.service, s.cluster+serviceSuffix),
		Tags: m.Kinds,
		Meta: map[string]string{"member": m.ID, "status": m.Status.String()},
	}
	a.service.Check = &api.AgentServiceCheck{
		CheckID: "service:" + a.service.ID, Name: "member heartbeat", TTL: ttl.String(), Status: api.HealthPassing,
		DeregisterCriticalServiceAfter: forgetAfter,
	}
	host, digits, _ := net.SplitHostPort(m.Address)
	a.service.Address = host
	a.service.Port, _ = strconv.Atoi(digits)
	return a
}

// pass keeps the check passing, and registers what the agent does not know.
func (a *appearance) pass(ctx context.Context) error {
	if !a.registered {
		return a.register(ctx)
	}
	err := a.store.Agent().UpdateTTLOpts(a.service.Check.CheckID, a.output, api.HealthPassing, new(api.QueryOptions).WithContext(ctx))
	if unknown(err) {
		a.registered = false
		return a.register(ctx)
	}
	return a.failed("pass the check of", err)
}

// register registers the service. If the token may not use the default name, it
// falls back to the cluster's name, which existing ACL policies grant.
func (a *appearance) register(ctx context.Context) error {
	err := a.registerAs(ctx, a.service.Name)
	if a.store.service == "" && errors.Is(err, cluster.ErrDenied) && a.registerAs(ctx, a.store.cluster) == nil {
		a.store.log.Info("consul: the token may not register the default service, so the cluster's name is used instead",
			"missing_rule", serviceRule(a.service.Name))
		err = nil
	}
	a.registered = err == nil
	return err
}

func (a *appearance) registerAs(ctx context.Context, name string) error {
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

// deregister tells the agent to forget the service, which it may have done.
func (a *appearance) deregister(ctx context.Context) error {
	err := a.store.Agent().ServiceDeregisterOpts(a.service.ID, new(api.QueryOptions).WithContext(ctx))
	if unknown(err) {
		return nil
	}
	return a.failed("deregister", err)
}

func (a *appearance) failed(doing string, err error) error {
	if err == nil {
		return nil
	}
	return a.store.failed(doing+" "+a.service.ID, serviceRule(a.service.Name), err)
}

// unknown reports that the agent does not know the service or its check: it
// lost its state, or another agent answers at its address. Before 1.10 Consul
// said so by a status of 500.
func unknown(err error) bool {
	status, ok := errors.AsType[api.StatusError](err)
	return ok && (status.Code == http.StatusNotFound ||
		strings.Contains(status.Body, "does not have associated TTL") || strings.Contains(status.Body, "Unknown service"))
}
