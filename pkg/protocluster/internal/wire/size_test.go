package wire_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
)

type sizedMail struct {
	Body  string
	Parts []*sizedMail
	Files map[string][]byte
}

func TestSizeOf(t *testing.T) {
	type unregistered sizedMail
	types, err := wire.NewTypes(&sizedMail{})
	require.NoError(t, err)
	text := strings.Repeat("x", 10_000)
	parts, cycle := []*sizedMail{{Body: text}, {Body: text}}, new(sizedMail)
	cycle.Parts = []*sizedMail{cycle, cycle}
	rows := []struct {
		message any
		want    int
	}{
		{nil, 0},
		{(*sizedMail)(nil), 0},
		{text, 10_000},
		{[]byte(text), 10_000},
		{wrapperspb.String(text), 10_000},
		{&wire.Raw{Payload: []byte(text)}, 10_000},
		{&sizedMail{Body: text, Parts: parts, Files: map[string][]byte{"a": []byte(text)}}, 40_000},
		{&unregistered{Body: text, Parts: parts}, 10_000},
		{cycle, 1000},
	}
	for i, row := range rows {
		assert.InDelta(t, row.want, wire.SizeOf(types, row.message), 1000, "row %d: %T", i, row.message)
	}
}
