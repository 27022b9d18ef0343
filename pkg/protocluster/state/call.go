package state

import (
	"crypto/rand"
	"fmt"
	"maps"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// generatedGrace is how long a generated key is kept after its request's deadline. It allows
// for clock skew and for attempts that were delayed in the network.
const generatedGrace = time.Minute

// A call is the idempotency key of a request.
type call struct {
	Reply // the stored row, without its payload

	source string // the hash of the key, however it is spelled; other keys are derived from it
	owner  string // the only principal that can use the key, or "" if there is none
	reader string // identifies the caller of a streaming method
	nested nestedCalls
	erased bool // the identity was erased while the request was in progress
}

// keysOf returns the idempotency key in header and its other spelling, if any, qualified by their
// scope. A key is valid UTF-8, so none can pass for a qualified one.
func keysOf(header map[string]string) (key, alias string) {
	key, alias = header[grains.Key], header[grains.KeyAlias]
	scope := header[grains.KeyScope]
	if scope == "" || key == "" {
		return key, alias
	}
	if scope = "\xfe" + scope + "\xfe"; alias != "" {
		alias = scope + alias
	}
	return scope + key, alias
}

// newCall returns the call of the request of ctx, which has the given key, and the way in which it arrived.
func newCall(ctx actor.Context, key string, retention time.Duration) (*call, commit.Arrival) {
	c, arrival := new(call), commit.Retried
	switch ctx.Header(grains.Generated) {
	case "":
		arrival = commit.Keyed
		c.Request = digest.Request(ctx.Method(), ctx.Message())
		c.reader = ctx.Header(grains.Reader)
	case grains.FirstAttempt:
		arrival = commit.Generated
	}
	if arrival != commit.Keyed || ctx.Header(grains.KeyScope) != "" {
		c.owner = ctx.Header(grains.PrincipalHeader)
	}
	c.Key = digest.Of([]byte(key))
	c.Expires = keyExpiry(ctx, arrival, retention).Truncate(time.Millisecond)
	return c, arrival
}

// keyExpiry returns when the key of the request of ctx expires. No key expires while its call can be retried.
func keyExpiry(ctx actor.Context, arrival commit.Arrival, retention time.Duration) time.Time {
	deadline, limited := ctx.Deadline()
	if !limited || arrival == commit.Keyed {
		if retained := time.Now().Add(retention); retained.After(deadline) {
			return retained
		}
	} else if header := ctx.Header(grains.Expires); header != "" { // a derived key lasts as long as its source
		ms, _ := strconv.ParseInt(header, 10, 64) // zero has no effect
		return time.UnixMilli(max(ms, deadline.UnixMilli()))
	}
	return deadline.Add(generatedGrace)
}

// forwarded returns meta with a key that is unique beyond id, the identity that forwards the request.
func (c *call) forwarded(meta *actor.Meta, id cluster.Identity) *actor.Meta {
	if meta == nil {
		return nil
	}
	header := maps.Clone(meta.Header)
	if header[grains.Key] != "" {
		header[grains.Key] = digest.Of(fmt.Appendf(nil, "%q %s", id, c.source))
		delete(header, grains.KeyAlias)
		delete(header, grains.KeyScope) // source includes it
	}
	return &actor.Meta{Deadline: meta.Deadline, Method: meta.Method, Header: header}
}

// matches reports whether c, the call of ctx, repeats the request with the given digest.
func (c *call) matches(first string, ctx actor.Context) bool {
	switch {
	case first == "", first == c.Request:
		return true
	case c.reader != "" && first == c.streamDigest():
		return true
	}
	return c.Request != "" && digest.Matches(first, ctx.Method(), ctx.Message())
}

// streamDigest returns the digest of a request that has opened a stream. A stream has one reader, so only the
// retries of the same call match it.
func (c *call) streamDigest() string { return digest.Of([]byte(c.Request + c.reader)) }

// errReused returns the reply to c if its key belongs to another request.
func (c *call) errReused() error {
	if c.reader == "" {
		return grains.ErrKeyReused
	}
	return fmt.Errorf("%w, or has already opened a stream; to read the stream again, use a new key or none", grains.ErrKeyReused)
}

// nilType is the Payload.Type of a nil reply, which has no encoding.
const nilType = "nil"

// noReply returns the response to a duplicate whose original may have had an effect but left
// no reply.
func noReply(retryAfter time.Duration) error {
	return &actor.RejectedError{RetryAfter: retryAfter, Reason: fmt.Errorf(
		"%w: an earlier request with this idempotency key was interrupted, forwarded or erased", actor.ErrUnknownOutcome)}
}

// encode returns the Reply that stores record for c. After an error, it holds only the key.
func (c *call) encode(record commit.Record, answer any, types *remote.Types) (Reply, error) {
	r := c.Reply
	switch {
	case c.erased && record != commit.Rejected:
		return Reply{Key: c.Key, Expires: c.Expires}, nil
	case record == commit.Key:
		return r, nil
	case record == commit.Rejected:
		// Any request may use the key again. The random text changes the keys that its calls derive.
		r.Request = ""
		answer = &actor.RejectedError{Reason: fmt.Errorf("%w: rejection %s", actor.ErrNotDelivered, rand.Text())}
	case answer == nil:
		r.Payload.Type = nilType
		return r, nil
	}
	if _, stream := answer.(*actor.PID); stream && c.reader != "" {
		r.Request = c.streamDigest()
	}
	name, data, err := types.Encode(answer)
	if err != nil {
		return r, fmt.Errorf("the reply cannot be stored: %v", err) //nolint:errorlint // err is not about the request
	}
	r.Payload = Payload{name, data}
	return r, nil
}

// decodeReply returns the response to a duplicate of a request that stored p.
func decodeReply(types *remote.Types, p Payload) any {
	switch p.Type {
	case "":
		return noReply(time.Second)
	case nilType:
		return nil
	}
	reply, err := types.Decode(p.Type, p.Data)
	if err != nil {
		//nolint:errorlint // err would claim that the request was not delivered
		return &actor.RejectedError{RetryAfter: time.Second, Reason: fmt.Errorf(
			"%w: the request was already executed, but its stored reply is unreadable: %v", actor.ErrUnknownOutcome, err)}
	}
	return reply
}
