package queuestats

import (
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A sample is a range of IDs. They are random, so the first calls in it are a fair sample of all with that form of ID.
type sample struct {
	ids    [2]string // from the first, and before the second
	share  float64   // of the IDs of its form that are in the range
	first  string    // the characters with which an ID in the range begins, in order
	digits string    // those that follow, in order
}

// samples returns a range for each form of ID, which has no ID of the other form.
func samples() []sample {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	return []sample{
		// A posted call has the ID from crypto/rand.Text.
		{ids: [2]string{"A", "["}, share: 26.0 / 32, first: letters, digits: "234567" + letters},
		// That of a scheduled call begins with a random number below 1<<63, in hexadecimal without leading zeros.
		{ids: [2]string{"1", "2"}, share: 2.0 / 15, first: "1", digits: "0123456789abcdef"},
	}
}

// weight returns the number of calls that each of the first calls in the range stands for.
func (s sample) weight(found []inspect.Entry) float64 {
	if len(found) < page {
		return 1 / s.share
	}
	last := found[len(found)-1].ID
	covered := 0.0
	width := 1.0
	for i := range min(len(last), 8) {
		digits := s.digits
		if i == 0 {
			digits = s.first
		}
		value := strings.IndexByte(digits, last[i])
		if value < 0 {
			return 1 // the library has not chosen these IDs
		}
		width /= float64(len(digits))
		covered += float64(value) * width
	}
	return 1 / (s.share * (covered + width))
}
