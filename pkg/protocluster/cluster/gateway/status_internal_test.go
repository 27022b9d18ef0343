package gateway

import (
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// missing is an error with both a status and a cause.
type missing struct{ error }

func (m missing) Unwrap() error              { return m.error }
func (m missing) GRPCStatus() *status.Status { return status.New(codes.NotFound, "missing") }

// When a grain wraps another grain's error with a status of its own, the caller gets the
// outer status.
func TestCodeOf_OuterStatusWins(t *testing.T) {
	other := fmt.Errorf("calling: %w", &remote.Error{Message: "rpc error: code = Aborted desc = no"})
	for _, err := range []error{
		missing{other},
		missing{&remote.Error{Message: "no"}},
		fmt.Errorf("reading: %w", missing{other}),
		fmt.Errorf("%w: %w", status.Error(codes.NotFound, "missing"), other),
		errors.Join(missing{errors.New("it")}, other),
	} {
		assert.Equal(t, codes.NotFound, codeOf(&actor.ReplyError{Err: err}), "%#v", err)
		failed := &cluster.ActivationError{Err: err}
		assert.Equal(t, codes.NotFound, codeOf(failed), "%#v", failed)
	}
	assert.Equal(t, codes.Aborted, codeOf(&actor.ReplyError{Err: other}))
}

// An error without markers is classified by its text, even after a current member has passed it on.
func TestCodeOf_OlderMembers(t *testing.T) {
	for _, row := range []struct {
		text         string
		reply, start codes.Code
		private      bool
	}{
		{"sold out", codes.Unknown, codes.FailedPrecondition, false},
		{"rpc error: code = Aborted desc = no", codes.Aborted, codes.Aborted, false},
		{"state: load a/1: connection refused", codes.Unavailable, codes.Unavailable, true},
		{`state: query the index "i" of kind "a": EOF`, codes.Unavailable, codes.Unavailable, true},
		{"state: save a/1: rejected by the store: too large", codes.FailedPrecondition, codes.FailedPrecondition, true},
		{"state: load a/1: stored data is unreadable and was left untouched", codes.Unknown, codes.FailedPrecondition, true},
		{"cluster: request to a/1 got no reply", codes.Unknown, codes.FailedPrecondition, true},
	} {
		sent := wire.PackFailure(errors.New(row.text))
		sent.Markers = nil
		older := wire.UnpackFailure(sent)
		passedOn := wire.UnpackFailure(wire.PackFailure(fmt.Errorf("the coupon was rejected by the store: %w", older)))
		for _, err := range []error{older, passedOn} {
			assert.Equal(t, row.reply, codeOf(&actor.ReplyError{Err: err}), err)
			assert.Equal(t, row.start, codeOf(&cluster.ActivationError{Err: err}), err)
			assert.Equal(t, row.private, private(err), err)
		}
	}
}
