package dedupe

import (
	"crypto/rand"
	"fmt"
	"maps"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/commit"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/digest"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// This file describes a request with an idempotency key, and encodes the row that stores its reply. The caller has chosen the key, or
// the library has generated it for its own retries. A repeat is a later request with the same key. A nested call is one that the
// request's handler makes to another actor.

// A KeyedRequest is one request with an idempotency key.
type KeyedRequest struct {
	client     *storeclient.Client
	key, alias string       // see KeysOf
	row        driver.Reply // as it is stored, but without the payload

	derivationSeed string // hash of the key or its alias, whichever is shorter; nested calls derive their keys from it
	keyOwner       string // the only principal that can use the key, or "" if there is none
	streamReader   string // identifies the caller of a streaming method
	nested         nestedCalls
	erased         bool // the identity was erased while the request was in progress
}

// NewKeyedRequest describes the request of ctx, which has a key and is addressed to client. It also returns what sort of key that is.
func NewKeyedRequest(ctx actor.Context, client *storeclient.Client, retention time.Duration) (*KeyedRequest, commit.Arrival) {
	r := &KeyedRequest{client: client}
	arrival := commit.RetriedKey
	r.key, r.alias = KeysOf(ctx.Envelope().Meta.Header)
	r.nested.id = client.ID()
	r.nested.request = r
	switch ctx.Header(grains.Generated) {
	case "": // the caller has chosen the key
		arrival = commit.CallerKey
		r.row.Request = digest.Request(ctx.Method(), ctx.Message())
		r.streamReader = ctx.Header(grains.Reader)
	case grains.FirstAttempt:
		arrival = commit.GeneratedKey
	}

	if arrival != commit.CallerKey || ctx.Header(grains.KeyScope) != "" {
		r.keyOwner = ctx.Header(grains.PrincipalHeader)
	}
	r.row.Key = digest.Of([]byte(r.key))
	r.row.Expires = keyExpiry(ctx, arrival, retention, client.Now()).Truncate(time.Millisecond)
	return r, arrival
}

// Keys returns the request's key and its alias; see [KeysOf].
func (r *KeyedRequest) Keys() (key, alias string) { return r.key, r.alias }

// Expired reports whether the reply no longer has to be kept.
func (r *KeyedRequest) Expired() bool { return r.row.Expires.Before(r.client.Now()) }

// IsRepeatOf reports whether r, the request of ctx, is the same request as first, which has the same key and is in progress.
func (r *KeyedRequest) IsRepeatOf(ctx actor.Context, first *KeyedRequest) bool {
	return r.matchesDigest(first.row.Request, ctx) && r.streamReader == first.streamReader
}

// MarkErased records that the identity has been erased while the request is in progress. Its reply could hold erased data, so
// only its key is stored.
func (r *KeyedRequest) MarkErased() { r.erased = true }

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
	const delimiter = "\xfe"
	scope = delimiter + scope + delimiter
	if alias != "" {
		alias = scope + alias
	}
	return scope + key, alias
}

// keyExpiry returns when the key of the request of ctx expires. No key expires while its call can be retried.
func keyExpiry(ctx actor.Context, arrival commit.Arrival, retention time.Duration, now time.Time) time.Time {
	deadline, limited := ctx.Deadline()
	if limited {
		deadline = now.Add(time.Until(deadline)) // its own date may be from a clock that was wrong
	}
	if !limited || arrival == commit.CallerKey {
		if retained := now.Add(retention); retained.After(deadline) {
			return retained
		}
	} else if header := ctx.Header(grains.Expires); header != "" { // a derived key lasts as long as the key it came from
		ms, _ := strconv.ParseInt(header, 10, 64) // an invalid header yields zero, which max ignores
		return time.UnixMilli(max(ms, deadline.UnixMilli()))
	}
	return deadline.Add(GeneratedGrace)
}

// MetaForForwarding returns meta for forwarding the request to another actor. Keys are unique only within an identity, so the
// new key includes the forwarding identity.
func (r *KeyedRequest) MetaForForwarding(meta *actor.Meta) *actor.Meta {
	if meta == nil {
		return nil
	}
	header := maps.Clone(meta.Header)
	if header[grains.Key] != "" {
		header[grains.Key] = digest.Of(fmt.Appendf(nil, "%q %s", r.nested.id, r.derivationSeed))
		delete(header, grains.KeyAlias)
		delete(header, grains.KeyScope) // derivationSeed includes it
	}
	return &actor.Meta{Deadline: meta.Deadline, Method: meta.Method, Header: header}
}

// matchesDigest reports whether r, the request of ctx, repeats the request with the given digest.
func (r *KeyedRequest) matchesDigest(firstDigest string, ctx actor.Context) bool {
	switch {
	case firstDigest == "", firstDigest == r.row.Request: // a generated key has no digest
		return true
	case r.streamReader != "" && firstDigest == r.streamDigest():
		return true
	}
	return r.row.Request != "" && digest.Matches(firstDigest, ctx.Method(), ctx.Message())
}

// streamDigest returns the digest of a request that has opened a stream. A stream has one reader, so only the
// retries of the same call match it.
func (r *KeyedRequest) streamDigest() string {
	return digest.Of([]byte(r.row.Request + r.streamReader))
}

// ErrReused returns the reply to r if its key belongs to another request.
func (r *KeyedRequest) ErrReused() error {
	if r.streamReader == "" {
		return grains.ErrKeyReused
	}
	return fmt.Errorf("%w, or has already opened a stream; to read the stream again, use a new key or none", grains.ErrKeyReused)
}

// nilType is the Payload.Type of a nil reply, which has no encoding.
const nilType = "nil"

// ErrNoReply returns the response to a repeat whose original may have had an effect, and is no longer in progress. A retry
// finds out what the original has stored.
func ErrNoReply() error {
	return &actor.RejectedError{Reason: fmt.Errorf("%w: %s", actor.ErrUnknownOutcome, grains.ErrNoStoredReply.Error())}
}

// Encode returns the row to store under the key of r. record selects what the row contains, such as the encoded answer.
// If Encode returns an error, the row has the key but no reply.
func (r *KeyedRequest) Encode(record commit.Record, answer any, types *remote.Types) (driver.Reply, error) {
	row := r.row
	switch {
	case record == commit.KeyDeleted && len(r.nested.salt) == 0:
		return driver.Reply{Key: r.row.Key, Expires: time.UnixMilli(0)}, nil // it has expired by any member's clock
	case record == commit.KeyDeleted: // without a rejection, the next run's calls would get the keys of a run that was rejected
		return r.Encode(commit.KeyAndRejection, nil, types)
	case r.erased && record != commit.KeyAndRejection:
		return driver.Reply{Key: r.row.Key, Expires: r.row.Expires}, nil
	case record == commit.KeyOnly:
		return row, nil
	case record == commit.KeyAndRejection:
		// A rejection frees the key for any request. The random text becomes nestedCalls.salt, so the next run's calls get new keys.
		row.Request = ""
		answer = &actor.RejectedError{Reason: fmt.Errorf("%w: rejection %s", actor.ErrNotDelivered, rand.Text())}
	case answer == nil:
		row.Payload.Type = nilType
		return row, nil
	}

	if _, stream := answer.(*actor.PID); stream && r.streamReader != "" {
		row.Request = r.streamDigest()
	}

	name, data, err := types.Encode(answer)
	if err != nil {
		return row, fmt.Errorf("the reply cannot be stored: %v", err) //nolint:errorlint // err is not about the request
	}
	row.Payload = driver.Payload{Type: name, Data: data}
	return row, nil
}

// decodeReply returns the response to a repeat of a request that stored p.
func decodeReply(types *remote.Types, p driver.Payload) any {
	switch p.Type {
	case "": // only the key was stored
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
