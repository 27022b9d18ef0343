package codec_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// noise is an incompressible message.
type noise []byte

func TestPrice(t *testing.T) {
	price.Tag(t, "Encode 100 messages of 16 bytes and 100 messages of 1,000 bytes, all with the type name \"noise\".",
		func(_ *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			registry := codec.New()
			s.Need(registry.Register("noise", codec.Codec{
				Type:      reflect.TypeFor[noise](),
				Marshal:   func(value any) ([]byte, error) { return value.(noise), nil },
				Unmarshal: func(data []byte) (any, error) { return noise(data), nil },
			}), story.Failure{Happened: "Register failed."})
			return []price.Cost{encoded(s, r, registry, 16), encoded(s, r, registry, 1000)}
		})
}

// encoded measures the encoded size of a hundred messages of the given size.
func encoded(s *story.Story, r *rand.Rand, registry *codec.Registry, size int) price.Cost {
	const messages = 100
	c := price.Cost{
		What: fmt.Sprintf("bytes for %d %d-byte messages", messages, size), Least: int64(messages * (1 + size)),
		Why: "The messages are random, so they can't be compressed, and each needs a version byte.",
	}
	for range messages {
		message := make(noise, size)
		for i := range message {
			message[i] = byte(r.Uint32())
		}
		data, err := registry.Encode(message)
		s.Need(err, story.Failure{Happened: "Encode failed."})
		c.Is += int64(len(data))
		switch more := len(data) - len(message) - len("noise"); {
		case bytes.Contains(data, []byte(base64.StdEncoding.EncodeToString(message)[:size])):
			c.Source = "The output of Marshal is encoded a second time. JSON writes a []byte as base64, which takes four bytes for every three."
		case more > 2*len("noise"):
			c.Source = fmt.Sprintf("Besides the value and its type name, each message carries about %d bytes of format "+
				"metadata. A stream can send that once, but a self-contained message repeats it.", (more+5)/10*10)
		default:
			c.Source = "Each message carries its type name."
		}
	}
	return c
}
