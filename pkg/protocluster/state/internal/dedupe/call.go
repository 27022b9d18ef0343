package dedupe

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
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
)

// A Call is the idempotency key of one request.
type Call struct {
	key, alias string       // see KeysOf
	row        driver.Reply // as it is stored, but without the payload

	source string // hash of the key or its alias, whichever is shorter; nested calls derive their keys from it
	owner  string // the only principal that can use the key, or "" if there is none
	reader string // identifies the caller of a streaming method
	nested nestedCalls
	erased bool // the identity was erased while the request was in progress
}

// NewCall returns the call of the request of ctx, which has a key and is addressed to id, and the way in which it arrived.
func NewCall(ctx actor.Context, id cluster.Identity, retention time.Duration) (*Call, commit.Arrival) {
	c := new(Call)
	arrival := commit.RetriedKey
	c.key, c.alias = KeysOf(ctx.Envelope().Meta.Header)
	c.nested.id = id
	c.nested.call = c
	switch ctx.Header(grains.Generated) {
	case "":
		arrival = commit.CallerKey
		c.row.Request = digest.Request(ctx.Method(), ctx.Message())
		c.reader = ctx.Header(grains.Reader)
	case grains.FirstAttempt:
		arrival = commit.GeneratedKey
	}

	if arrival != commit.CallerKey || ctx.Header(grains.KeyScope) != "" {
		c.owner = ctx.Header(grains.PrincipalHeader)
	}
	c.row.Key = digest.Of([]byte(c.key))
	c.row.Expires = keyExpiry(ctx, arrival, retention).Truncate(time.Millisecond)
	return c, arrival
}

// Keys returns the request's key and its alias; see [KeysOf].
func (c *Call) Keys() (key, alias string) { return c.key, c.alias }

// Expires returns the time until which the reply is kept.
func (c *Call) Expires() time.Time { return c.row.Expires }

// Repeats reports whether c, the call of ctx, is the same request as first, which has the same key and is in progress.
func (c *Call) Repeats(ctx actor.Context, first *Call) bool {
	return c.matches(first.row.Request, ctx) && c.reader == first.reader
}

// Erased records that the identity has been erased while the request is in progress. Its reply could hold erased data, so
// only its key is stored.
func (c *Call) Erased() { c.erased = true }

// GeneratedGrace is how long a generated key is kept after its request's deadline. It allows
// for clock skew and for attempts that were delayed in the network.
const GeneratedGrace = time.Minute

// KeysOf returns the idempotency key in header, prefixed with the scope that keeps one caller's keys apart from
// another's. If the key may be stored in a different form, alias is that form. The prefix
// is not valid UTF-8, so no caller can forge it.
func KeysOf(header map[string]string) (key, alias string) {
	key, alias = header[grains.Key], header[grains.KeyAlias]
	scope := header[grains.KeyScope]
	if scope == "" || key == "" {
		return key, alias
	}
	scope = "\xfe" + scope + "\xfe"
	if alias != "" {
		alias = scope + alias
	}
	return scope + key, alias
}

// keyExpiry returns when the key of the request of ctx expires. No key expires while its call can be retried.
func keyExpiry(ctx actor.Context, arrival commit.Arrival, retention time.Duration) time.Time {
	deadline, limited := ctx.Deadline()
	if !limited || arrival == commit.CallerKey {
		if retained := time.Now().Add(retention); retained.After(deadline) {
			return retained
		}
	} else if header := ctx.Header(grains.Expires); header != "" { // a derived key lasts as long as the key it came from
		ms, _ := strconv.ParseInt(header, 10, 64) // an invalid header yields zero, which max ignores
		return time.UnixMilli(max(ms, deadline.UnixMilli()))
	}
	return deadline.Add(GeneratedGrace)
}

// Forwarded returns meta for forwarding the request to another actor. Keys are unique only within an identity, so the
// new key includes the forwarding identity.
func (c *Call) Forwarded(meta *actor.Meta) *actor.Meta {
	if meta == nil {
		return nil
	}
	header := maps.Clone(meta.Header)
	if header[grains.Key] != "" {
		header[grains.Key] = digest.Of(fmt.Appendf(nil, "%q %s", c.nested.id, c.source))
		delete(header, grains.KeyAlias)
		delete(header, grains.KeyScope) // source includes it
	}
	return &actor.Meta{Deadline: meta.Deadline, Method: meta.Method, Header: header}
}

// matches reports whether c, the call of ctx, repeats the request with the given digest.
func (c *Call) matches(first string, ctx actor.Context) bool {
	switch {
	case first == "", first == c.row.Request:
		return true
	case c.reader != "" && first == c.streamDigest():
		return true
	}
	return c.row.Request != "" && digest.Matches(first, ctx.Method(), ctx.Message())
}

// streamDigest returns the digest of a request that has opened a stream. A stream has one reader, so only the
// retries of the same call match it.
func (c *Call) streamDigest() string { return digest.Of([]byte(c.row.Request + c.reader)) }

// ErrReused returns the reply to c if its key belongs to another request.
func (c *Call) ErrReused() error {
	if c.reader == "" {
		return grains.ErrKeyReused
	}
	return fmt.Errorf("%w, or has already opened a stream; to read the stream again, use a new key or none", grains.ErrKeyReused)
}

// nilType is the Payload.Type of a nil reply, which has no encoding.
const nilType = "nil"

// NoReply returns the response to a duplicate whose original may have had an effect, and is no longer in progress. A retry
// finds out what the original has stored.
func NoReply() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: %s", actor.ErrUnknownOutcome, grains.ErrNoStoredReply.Error())}
}

// Encode returns the row to store under the key of c. record selects what the row contains, such as the encoded answer.
// If Encode returns an error, the row has the key but no reply.
func (c *Call) Encode(record commit.Record, answer any, types *remote.Types) (driver.Reply, error) {
	r := c.row
	switch {
	case record == commit.KeyDeleted && len(c.nested.salt) == 0:
		return driver.Reply{Key: c.row.Key, Expires: time.UnixMilli(0)}, nil // it has expired by any member's clock
	case record == commit.KeyDeleted: // without a rejection, the next run's calls would get the keys of a run that was rejected
		return c.Encode(commit.KeyAndRejection, nil, types)
	case c.erased && record != commit.KeyAndRejection:
		return driver.Reply{Key: c.row.Key, Expires: c.row.Expires}, nil
	case record == commit.KeyOnly:
		return r, nil
	case record == commit.KeyAndRejection:
		// A rejection frees the key for any request. The random text becomes nestedCalls.salt, so the next run's calls get new keys.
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
	r.Payload = driver.Payload{Type: name, Data: data}
	return r, nil
}

// decodeReply returns the response to a duplicate of a request that stored p.
func decodeReply(types *remote.Types, p driver.Payload) any {
	switch p.Type {
	case "":
		return &actor.RejectedError{RetryAfter: time.Second, Reason: fmt.Errorf("%w: %w", actor.ErrUnknownOutcome, grains.ErrNoStoredReply)}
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
