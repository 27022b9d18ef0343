package wire_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

func TestBatch_RefuseReturnsAnAnsweredRequest(t *testing.T) {
	s := actor.NewSystem()
	defer func() { assert.NoError(t, s.Shutdown(t.Context())) }()
	types, err := wire.NewTypes()
	require.NoError(t, err)
	futures := map[string]*actor.Future{"pending": s.NewFuture(0), "answered": s.NewFuture(0), "failed": s.NewFuture(0)}
	var b wire.Batch
	for name, f := range futures {
		p := wire.EncodedMessage{Target: name, Sender: s.Publish(f.PID()), Future: f}
		require.NoError(t, p.Pack(types, new([]byte), "job", 1<<20))
		b.Add(&p)
	}
	futures["answered"].Complete("ok")
	futures["failed"].Fail(actor.ErrStopped)
	refused := b.Refuse(types, actor.ErrNotDelivered)
	require.Len(t, refused, 1)
	assert.Equal(t, "answered", refused[0].To)
}
