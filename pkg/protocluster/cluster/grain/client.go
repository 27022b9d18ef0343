package grain

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/grpcstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// Client is the implementation shared by all generated clients.
type Client struct {
	node *cluster.Cluster
	id   cluster.Identity
}

// A ClientOption configures a [Client].
type ClientOption func(Client) Client

// OfKind makes a client call the named kind. Use it when the kind's name differs from the
// name of its service.
func OfKind(name string) ClientOption {
	return func(c Client) Client {
		c.id.Kind = name
		return c
	}
}

// NewClient returns a client for one virtual actor. It is called by generated code.
func NewClient(node *cluster.Cluster, kind, identity string, opts ...ClientOption) Client {
	c := Client{node, cluster.Identity{Kind: kind, Identity: identity}}
	for _, opt := range opts {
		if opt != nil {
			c = opt(c)
		}
	}
	return c
}

// Method describes a service method to [Call], [Send] and [Read].
type Method struct {
	Name       string
	Idempotent bool // whether the call is retried after an unknown outcome; set by idempotency_level
}

var errNoCluster = errors.New("grain: client has no cluster; create it with its constructor and a node that has joined or connected")

// Call calls a unary method. It is called by generated code.
//
// It returns the same errors as [cluster.Request]. If the grain returned a gRPC status
// error, status.FromError recovers its code and message.
func Call[R any](ctx context.Context, c Client, m Method, request any, opts ...cluster.CallOption) (R, error) {
	var reply any
	var err error
	call := c.call(m, request)
	if len(opts) > 0 || c.node == nil {
		reply, err = c.do(ctx, call, opts)
	} else {
		reply, err = c.node.Do(ctx, &call)
	}
	r, ok := reply.(R)
	if err != nil {
		err = callError(err, request)
	} else if !ok {
		err = c.wrongReply(m, reply, reflect.TypeFor[R]())
	}
	return r, err
}

// Send calls a unary method without waiting for it. It is called by generated code.
//
// It has the guarantees and the errors of [cluster.Send]. The method's reply is discarded. Its error is logged on the
// grain's member, and the inspector counts it.
func Send(ctx context.Context, c Client, m Method, request any, opts ...cluster.CallOption) error {
	call := c.call(m, request)
	call.OneWay = true
	_, err := c.do(ctx, call, opts)
	return err
}

func (c Client) call(m Method, request any) cluster.Call {
	return cluster.Call{ID: c.id, Message: request, Method: m.Name, Idempotent: m.Idempotent}
}

// do performs call with the given options. Call avoids it if it can, because options make the call escape to the heap.
func (c Client) do(ctx context.Context, call cluster.Call, opts []cluster.CallOption) (any, error) {
	if c.node == nil {
		return nil, errNoCluster
	}
	for _, opt := range opts {
		if opt != nil {
			opt(&call)
		}
	}
	return c.node.Do(ctx, &call)
}

// errReceived accompanies each ErrNoMethod that a client returns. An error that already has it is therefore about a call that the
// called grain has made. Other nodes recognize it by its text, which the verb %.0w omits from the message.
var errReceived = errors.New("grain: a client has received this error")

// callError returns the error for a call that has failed with err. It matches ErrNoMethod only if that describes this call.
func callError(err error, request any) error {
	_, sendable := request.(proto.Message) // so it is the receiver that doesn't know the type
	switch {
	case errors.Is(err, errReceived):
		err = wire.Except(err, ErrNoMethod)
	case errors.Is(err, ErrNoMethod):
		err = fmt.Errorf("%w%.0w", err, errReceived)
	case sendable && errors.Is(err, actor.ErrNotDelivered) && errors.Is(err, wire.ErrUnknownType):
		// A member that lacks a method usually lacks the type of its request too, and then rejects the call before it looks for the method.
		err = fmt.Errorf("%w: %w%.0w", ErrNoMethod, err, errReceived)
	}
	return grpcstatus.Attach(err)
}

func (c Client) wrongReply(m Method, reply any, want reflect.Type) error {
	return fmt.Errorf("grain: %s on %s replied with %T, want %v; its "+
		"member has a different version of the service", m.Name, c.id, reply, want)
}
