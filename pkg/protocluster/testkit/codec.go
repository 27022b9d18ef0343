package testkit

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit/internal/rig"
)

// WithSharedMessages passes messages between a virtual actor and a caller on the same
// node by reference, as in production.
//
// By default, each message is serialized and deserialized as if it had been sent to
// another node. A single-member test therefore catches problems that would otherwise
// appear only between members, such as a dependence on shared memory or a field that is
// lost in transit. A message that cannot be serialized is passed by reference, and the
// reason is written to the test log.
func WithSharedMessages() ClusterOption { return func(c *clusterConfig) { c.shared = true } }

// A copier copies the messages of one node's virtual actors.
type copier struct {
	types *remote.Types
	limit int // maximum message size in bytes
	log   func(text string)

	mu     sync.Mutex
	logged map[reflect.Type]bool
}

// copying returns a copy of c whose kinds copy their incoming messages and replies.
func copying(c *cluster.Config, log func(text string)) *cluster.Config {
	if c.Remote == nil {
		return c // Join reports the invalid configuration
	}
	types, err := remote.NewTypes(c.Remote.Types...)
	if err != nil {
		return c // Join reports the invalid types
	}
	copier := &copier{types: types, limit: c.Remote.MaxMessageBytes, log: log, logged: map[reflect.Type]bool{}}
	if copier.limit == 0 {
		copier.limit = 4 << 20
	}
	return rig.WithProps(c, actor.WithReceiverMiddleware(copier.receive), actor.WithSenderMiddleware(copier.send))
}

func (c *copier) receive(next actor.ReceiveFunc) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if s := ctx.Sender(); s == nil || s.Address == ctx.Self().Address { // remote messages are already copies
			ctx = ctx.WithMessage(c.copy(ctx.Message(), s != nil))
		}
		next(ctx)
	}
}

func (c *copier) send(next actor.SendFunc) actor.SendFunc {
	return func(from actor.Context, to *actor.PID, e actor.Envelope) {
		if actor.Internal(hooks.Key{}).IsFuture(to) && to.Address == from.Self().Address {
			e.Message = c.copy(e.Message, true)
		}
		next(from, to, e)
	}
}

// copy returns message as another node would receive it. A one-way message of an
// unexported type may be one that the actor sent to itself, so failing to copy it is not
// logged.
func (c *copier) copy(message any, requested bool) any {
	t := reflect.TypeOf(message)
	if t == nil || isLibraryType(t) {
		return message
	}
	name, payload, err := c.types.Encode(message)
	if err == nil && len(payload) > c.limit {
		err = fmt.Errorf("size of %d bytes exceeds MaxMessageBytes (%d)", len(payload), c.limit)
	}
	var copied any
	if err == nil {
		copied, err = c.types.Decode(name, payload)
	}
	if was, ok := message.(error); ok && err == nil {
		err = lost(was, copied)
	}
	if err == nil {
		return copied
	}
	c.mu.Lock()
	first := !c.logged[t]
	c.logged[t] = true
	c.mu.Unlock()
	if first && (requested || t.PkgPath() == "" || exported(t)) {
		c.log(fmt.Sprintf("testkit: a %v was passed by reference, because it cannot be sent to another node: %v", t, err))
	}
	return message
}

// isLibraryType reports whether t, or the type it points to, is defined by the library.
func isLibraryType(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return strings.HasPrefix(t.PkgPath(), rig.Library) && !strings.Contains(t.PkgPath(), "/gen/") &&
		!strings.HasSuffix(t.PkgPath(), "_test")
}

// exported reports whether t, or the type it points to, has an exported name.
func exported(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Name() != "" && strings.ToUpper(t.Name()[:1]) == t.Name()[:1]
}

// lost returns an error if a type in err's tree can no longer be found in copied.
func lost(err error, copied any) error {
	there, _ := copied.(error)
	var missing error
	each(err, func(e error) {
		t := reflect.TypeOf(e)
		if name := t.String(); strings.HasPrefix(name, "*errors.") || strings.HasPrefix(name, "*fmt.") || isLibraryType(t) {
			return
		}
		if !errors.As(there, reflect.New(t).Interface()) && !errors.Is(there, e) {
			missing = fmt.Errorf("errors.AsType would not find the wrapped %v; add the type to remote.WithTypes", t)
		}
	})
	return missing
}

// each calls f for every error in err's tree.
func each(err error, f func(error)) {
	f(err)
	switch e := err.(type) { //nolint:errorlint // walks the tree
	case interface{ Unwrap() error }:
		if cause := e.Unwrap(); cause != nil {
			each(cause, f)
		}
	case interface{ Unwrap() []error }:
		for _, cause := range e.Unwrap() {
			each(cause, f)
		}
	}
}
