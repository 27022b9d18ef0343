package explore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/typepb"
)

func TestMessageText(t *testing.T) {
	type inner struct{ Wait time.Duration }
	type ring struct{ Next *ring }
	type message struct {
		inner

		At     time.Time
		Secret string `json:"-"`
		hidden int
	}
	for want, m := range map[string]any{
		"<nil> null":                             nil,
		"int 5":                                  5,
		`Field {"kind":TYPE_BOOL,"name":"sold"}`: &typepb.Field{Kind: typepb.Field_TYPE_BOOL, Name: "sold"},
		`Timestamp "1970-01-01T00:00:01Z"`:       &timestamppb.Timestamp{Seconds: 1},
		`message {"Wait":1m0s,"At":"0001-01-01T00:00:00Z"}`: message{inner: inner{time.Minute}, Secret: "x", hidden: 1},
	} {
		assert.Equal(t, want, messageText("", m))
	}
	cycle := new(ring)
	cycle.Next = cycle
	assert.Contains(t, messageText("", cycle), "…")
}
