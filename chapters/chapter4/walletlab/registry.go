package walletlab

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/consul/api"
)

// sessionTTL is the shortest TTL that Consul allows by default. It is only a lower bound: Consul
// waits twice as long before it ends a silent session.
const sessionTTL = "10s"

// ErrSessionEnded means that Consul has ended a member's session. A session never comes back.
var ErrSessionEnded = errors.New("walletlab: the session has ended")

// A Registry is the list of members. Each member has a session and a key, and Consul deletes the key
// when the session ends. A member that crashes therefore leaves the list without doing anything.
type Registry struct {
	Consul *api.Client
	Prefix string // of the members' keys, with a final slash
}

// A Session is the ID of a Consul session.
type Session string

// Join adds a member to the list. The member stays there as long as it calls [Registry.Renew].
func (r Registry) Join(ctx context.Context, name string) (Session, error) {
	key := r.Prefix + name
	options := new(api.WriteOptions).WithContext(ctx)

	// By default, a session also depends on the health of the Consul agent. This one has only its TTL.
	entry := &api.SessionEntry{Name: key, TTL: sessionTTL, Behavior: api.SessionBehaviorDelete}
	id, _, err := r.Consul.Session().CreateNoChecks(entry, options)
	if err != nil {
		return "", fmt.Errorf("walletlab: create a session for %s: %w", name, err)
	}

	// Acquiring the key ties it to the session. If this fails, the unused session expires by itself.
	acquired, _, err := r.Consul.KV().Acquire(&api.KVPair{Key: key, Session: id}, options)
	if err != nil {
		return "", fmt.Errorf("walletlab: acquire %s: %w", key, err)
	}
	if !acquired {
		return "", fmt.Errorf("walletlab: the name %s is taken; give each member a new one", name)
	}
	return Session(id), nil
}

// Renew sends one heartbeat, which restarts the session's TTL. A nil error is the "ok" of exercise
// Lease. If the member has been removed, Renew returns [ErrSessionEnded].
func (r Registry) Renew(ctx context.Context, s Session) error {
	entry, _, err := r.Consul.Session().Renew(string(s), new(api.WriteOptions).WithContext(ctx))
	if err != nil {
		return fmt.Errorf("walletlab: renew the session: %w", err)
	}
	// The client returns no error for a session that has ended. Without this check, a removed member
	// would extend its lease forever.
	if entry == nil {
		return ErrSessionEnded
	}
	return nil
}

// Members returns the members' names, and the index of that list in Consul's log.
//
// If after is the index from an earlier call, this is a blocking query: Consul holds the request until
// the list changes, so the caller needn't poll. It may also return early, with the same list.
func (r Registry) Members(ctx context.Context, after uint64) (names []string, index uint64, err error) {
	options := &api.QueryOptions{WaitIndex: after, RequireConsistent: true}
	pairs, meta, err := r.Consul.KV().List(r.Prefix, options.WithContext(ctx))
	if err != nil {
		return nil, 0, fmt.Errorf("walletlab: list the members: %w", err)
	}
	for _, pair := range pairs {
		names = append(names, strings.TrimPrefix(pair.Key, r.Prefix))
	}
	return names, meta.LastIndex, nil
}
