package remote_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type shortage struct{ Missing int }

func (s *shortage) Error() string { return fmt.Sprintf("%d are missing", s.Missing) }

var (
	errSoldOut  = errors.New("sold out")
	errForGood  = fmt.Errorf("%w: for good", errSoldOut)
	errShop     = errors.New("not found")
	errCustomer = errors.New("not found")
	errOwnType  = &shortage{7}
	errStatus   = status.Error(codes.NotFound, "no such cart")
)

// errors.Is and errors.AsType give the same results for an actor's error on another node
// as on its own.
func TestActorErrors(t *testing.T) {
	types := remote.WithTypes(&shortage{}, errShop, errOwnType)
	errs := map[string]error{
		"plain": errSoldOut, "derived": errForGood, "wrapped": fmt.Errorf("cart 7: %w", errForGood),
		"two": errors.Join(errSoldOut, fmt.Errorf("read: %w", io.ErrUnexpectedEOF)), "typed": &shortage{3},
		"typed and wrapped": fmt.Errorf("cart 7: %w", &shortage{3}), "late": fmt.Errorf("load: %w", context.DeadlineExceeded),
		"ended": fmt.Errorf("load: %w", context.Canceled), "named": fmt.Errorf("cart: %w", errShop),
		"of its own type": fmt.Errorf("cart: %w", errOwnType), "passed on": &actor.ReplyError{Err: fmt.Errorf("cart: %w", errForGood)},
		"panic": &actor.PanicError{Value: fmt.Errorf("cart: %w", errSoldOut)}, "other": errors.New("sold out, mostly"),
		"status": errStatus, "status and wrapped": fmt.Errorf("cart 7: %w", errStatus), "other status": status.Error(codes.NotFound, "no such shop"),
		"refusal": &actor.RejectedError{Reason: fmt.Errorf("%w: %w", actor.ErrMailboxFull, errSoldOut)},
	}
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a, b := start(t, on(n, "a", types)), start(t, on(n, "b", types))
		all := map[string]any{}
		for what, err := range errs {
			all[what] = err
		}
		ask := replies(t, a, b, all)
		for what, want := range errs {
			_, err := ask(what)
			require.EqualError(t, err, want.Error(), what)
			for _, target := range []error{errSoldOut, errForGood, errShop, errCustomer, errOwnType, errStatus, io.ErrUnexpectedEOF, io.EOF,
				context.DeadlineExceeded, context.Canceled, actor.ErrMailboxFull} {
				assert.Equal(t, errors.Is(want, target), errors.Is(err, target), "%s: errors.Is(%v)", what, target)
			}
			here, wanted := errors.AsType[*shortage](want)
			there, got := errors.AsType[*shortage](err)
			assert.Equal(t, wanted, got, what)
			assert.Equal(t, here, there, what)
			assert.Equal(t, status.Convert(want).Code(), status.Convert(err).Code(), what)
		}
	})
}

func TestErrorsWithSameText(t *testing.T) {
	_, err := remote.NewTypes(errShop, errShop, errSoldOut, &shortage{}, &shortage{})
	require.NoError(t, err)
	_, err = remote.NewTypes(errShop, errCustomer)
	require.ErrorContains(t, err, `with the text "not found"; change one of them`)
}
