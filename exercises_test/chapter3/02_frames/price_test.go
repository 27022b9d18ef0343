package frames_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// countingConn is a connection whose data has already arrived. It counts calls to Read.
type countingConn struct {
	bytes.Buffer
	reads int
}

func (c *countingConn) Read(p []byte) (int, error) {
	c.reads++
	return c.Buffer.Read(p)
}

func TestPrice(t *testing.T) {
	price.Tag(t, "Read 100 frames of 100 bytes and 100 frames of 64 KiB. On a real connection, each read is a system "+
		"call that takes about a microsecond.",
		func(_ *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			return []price.Cost{reads(s, "100 bytes", 100), reads(s, "64 KiB", 64<<10)}
		})
}

// reads counts the reads needed for a hundred frames of the given size.
func reads(s *story.Story, size string, payload int) price.Cost {
	const number, each = 100, 2
	c := new(countingConn)
	for range number {
		s.Need(frames.Write(c, make([]byte, payload)), story.Failure{Happened: "Write failed."})
		_, err := frames.Read(c)
		s.Need(err, story.Failure{Happened: "Read failed."})
	}
	cost := price.Cost{
		What: "reads for frames of " + size, Is: int64(c.reads), Least: number * each,
		Why: "Without reading past the frame, you need one read for the header and one for the payload.",
	}
	if more := c.reads/number - 1; more > 1 {
		cost.Source = fmt.Sprintf("Each payload was read in %d pieces, into a growing buffer. The header gives the "+
			"length, so you could allocate the whole buffer up front.", more)
	}
	return cost
}
