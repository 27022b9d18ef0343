package wire_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestLastingRefusal(t *testing.T) {
	for code, want := range map[codes.Code]bool{
		codes.FailedPrecondition: true, codes.Unauthenticated: true, codes.Unimplemented: true,
		codes.Unavailable: false, codes.DeadlineExceeded: false, codes.Internal: false, codes.Aborted: false,
	} {
		assert.Equal(t, want, wire.LastingRefusal(status.Error(code, "")), code)
	}
	assert.False(t, wire.LastingRefusal(errors.New("no status")))
	assert.False(t, wire.LastingRefusal(nil))
}
