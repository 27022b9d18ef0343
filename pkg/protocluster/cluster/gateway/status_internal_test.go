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
