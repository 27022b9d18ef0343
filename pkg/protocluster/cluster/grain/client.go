package grain

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
)

// Client is what a generated client is made of.
type Client struct {
	node *cluster.Cluster
	id   cluster.Identity
}

// ClientOption sets one property of a Client.
type ClientOption func(Client) Client

// OfKind has a client call the kind of that name, for one whose Name is not that of its
// service.
func OfKind(name string) ClientOption {
	return func(c Client) Client {
		c.id.Kind = name
		return c
	}
}

// NewClient returns a client of one virtual actor. Generated code calls it.
func NewClient(node *cluster.Cluster, kind, identity string, opts ...ClientOption) Client {
	c := Client{node, cluster.Identity{Kind: kind, Identity: identity}}
	for _, opt := range opts {
		if opt != nil {
			c = opt(c)
		}
	}
	return c
}

// Method is a service's method, as its callers know it.
type Method struct {
	Name       string
	Idempotent bool // by its idempotency_level: it is tried again after an unknown outcome
}

var errNoCluster = errors.New("grain: the client has no cluster; make it with its constructor, and a node that has joined or connected")

// Call calls a method that returns one message. Generated code calls it; errors are those
// of cluster.Request.
func Call[R any](ctx context.Context, c Client, m Method, request any, opts ...cluster.CallOption) (R, error) {
	var reply any
	var err error
	if len(opts) > 0 || c.node == nil {
		reply, err = c.callWith(ctx, m, request, opts)
	} else {
		reply, err = c.node.Do(ctx, &cluster.Call{ID: c.id, Message: request, Method: m.Name, Idempotent: m.Idempotent})
	}
	r, ok := reply.(R)
	if err != nil {
		err = grpcstatus.Attach(err)
	} else if !ok {
		err = c.wrongReply(m, reply, reflect.TypeFor[R]())
	}
	return r, err
}

// callWith is apart from Call, where the cluster.Call stays on the stack.
func (c Client) callWith(ctx context.Context, m Method, request any, opts []cluster.CallOption) (any, error) {
	if c.node == nil {
		return nil, errNoCluster
	}
	call := &cluster.Call{ID: c.id, Message: request, Method: m.Name, Idempotent: m.Idempotent}
	for _, opt := range opts {
		if opt != nil {
			opt(call)
		}
	}
	return c.node.Do(ctx, call)
}

func (c Client) wrongReply(m Method, reply any, want reflect.Type) error {
	return fmt.Errorf("grain: %s of %s replied with %T, want %v; its member has another version of the service", m.Name, c.id, reply, want)
}
