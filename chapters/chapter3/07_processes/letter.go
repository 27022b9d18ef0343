package processes

import (
	"errors"
	"fmt"
	"strings"
	"time"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	remotespawn "github.com/protocluster/workshop/chapters/chapter3/06_remotespawn"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// letter is the envelope that nodes exchange, one per frame.
type letter struct {
	From    string        // the sending node's address
	To      string        // the target actor's ID, or "" for the node itself
	Sender  *actor.PID    // the actor that expects a reply message, or nil
	Number  uint64        // the request number plus one, or 0 if this is neither a request nor a reply
	Answer  bool          // whether this is a reply
	Wait    time.Duration // the caller's remaining timeout, or 0 if it has none
	Message []byte        // the encoded message
}

// failure is the wire form of an error.
type failure struct {
	Text        string
	Undelivered bool // whether the error matches actor.ErrNotDelivered
}

// numbered is the wire form of a once.Request.
type numbered struct {
	Client         string
	Number, Oldest uint64
	Message        []byte
}

// newTypes returns a registry of this package's wire types, some basic Go types, and the
// types of values.
func newTypes(values []any) (*codec.Registry, error) {
	types := codec.New()
	var faults []error
	for _, v := range append([]any{
		letter{}, failure{}, numbered{}, watching{}, ended{}, stop{}, remotespawn.Request{}, &actor.PID{},
		"", false, 0, int64(0), uint64(0), 0.0, []byte(nil),
	}, values...) {
		name := fmt.Sprintf("%T", v)
		name = name[strings.LastIndex(name, ".")+1:] // omit the package, so that the type can move
		if err := types.Register(name, codec.JSON(v)); err != nil {
			faults = append(faults, err)
		}
	}
	return types, errors.Join(faults...)
}

// encode encodes a message, first converting an error or a once.Request to its wire form.
func (r *Remote) encode(message any) ([]byte, error) {
	switch m := message.(type) {
	case error:
		message = failure{Text: m.Error(), Undelivered: errors.Is(m, actor.ErrNotDelivered)}
	case once.Request:
		inner, err := r.types.Encode(m.Message)
		if err != nil {
			return nil, err
		}
		message = numbered{Client: m.Client, Number: m.Number, Oldest: m.Oldest, Message: inner}
	}
	return r.types.Encode(message)
}

// decode reverses encode. A decoded error keeps only its text and whether it matches
// actor.ErrNotDelivered.
func (r *Remote) decode(data []byte) (any, error) {
	message, err := r.types.Decode(data)
	if err != nil {
		return nil, err
	}
	switch m := message.(type) {
	case failure:
		if m.Undelivered {
			return &actor.RejectedError{Reason: undelivered{m.Text}}, nil
		}
		return errors.New(m.Text), nil
	case numbered:
		inner, err := r.types.Decode(m.Message)
		return once.Request{Client: m.Client, Number: m.Number, Oldest: m.Oldest, Message: inner}, err
	}
	return message, nil
}

// undelivered is an error from another node that matches actor.ErrNotDelivered.
type undelivered struct{ text string }

func (u undelivered) Error() string { return u.text }

// Unwrap returns actor.ErrNotDelivered.
func (u undelivered) Unwrap() error { return actor.ErrNotDelivered }
