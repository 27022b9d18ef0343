package wire_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

// Consecutive messages share what their headers have in common, which must not mix them up.
func TestBatch_KeepsSimilarHeadersApart(t *testing.T) {
	types, _ := wire.NewTypes()
	headers := []map[string]string{nil, {"a": ""}, {"b": ""}, {"a": "1"}, {"b": "1"}, {"a": "1", "b": "1"}, {"a": "1", "b": "2"}}
	var want []map[string]string
	b := new(wire.Batch)
	for _, first := range headers {
		for _, second := range headers {
			want = append(want, first, second)
			fill(t, types, b, 1, 1, &actor.Meta{Header: first})
			fill(t, types, b, 1, 1, &actor.Meta{Header: second})
		}
	}
	b.Seal()

	var got []map[string]string
	r := wire.NewReader(types, "a:1")
	raw, _ := wire.BatchOf(b.AppendFrame(nil))
	require.NoError(t, r.Read(raw))
	for r.Next() {
		m, err := r.Message()
		require.NoError(t, err)
		got = append(got, m.Meta.Header)
	}
	assert.Equal(t, want, got)
}

func TestBatch_AllocatesOnceForARepeatedHeader(t *testing.T) {
	const messages = 100
	types, _ := wire.NewTypes()
	allocations := func(meta *actor.Meta) float64 {
		b, r := new(wire.Batch), wire.NewReader(types, "a:1")
		return testing.AllocsPerRun(10, func() {
			b.Reset()
			fill(t, types, b, messages, 1, meta)
			b.Seal()
			raw, _ := wire.BatchOf(b.AppendFrame(nil))
			require.NoError(t, r.Read(raw))
			for r.Next() {
				_, _ = r.Message()
			}
		})
	}
	extra := allocations(&actor.Meta{Header: map[string]string{"key": "value"}}) - allocations(new(actor.Meta))
	assert.Less(t, extra, float64(messages)/2)
}
