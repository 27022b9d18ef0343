// Package price measures the cost of an exercise's code in a scenario. The command "go
// tool workshop price" shows the results next to those of the reference solution and the
// theoretical minimum.
//
//	func TestPrice(t *testing.T) {
//		price.Tag(t, "Reading 100 frames.", func(t *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
//			…
//			return []price.Cost{{What: "calls to Read", Is: reads, Least: 200, Why: …, Source: …}}
//		})
//	}
//
// TestPrice does not affect progress, and is skipped unless WORKSHOP_PRICE is set. The
// scenario runs twice and must report the same costs both times, so it must take all of
// its randomness from r. Randomness in the code under test must not affect the metrics.
//
// [Tag] must be called from the test's goroutine.
package price

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// variable is the environment variable that enables measurement.
const variable = "WORKSHOP_PRICE"

// Cost is one metric.
type Cost struct {
	What   string `json:"what"`             // name, at most 34 characters
	Is     int64  `json:"is"`               // measured value
	Least  int64  `json:"least"`            // minimum that any implementation could achieve
	Timed  bool   `json:"timed,omitempty"`  // Is and Least are time.Duration values
	Why    string `json:"why"`              // why Least is the minimum, in a sentence or two
	Source string `json:"source,omitempty"` // cause of the cost above Least, if the scenario observed it
}

// Took returns a [Cost] that measures a duration.
func Took(what string, is, least time.Duration, why string) Cost {
	return Cost{What: what, Is: int64(is), Least: int64(least), Timed: true, Why: why}
}

// Allocated returns a [Cost] that counts allocations, as reported by
// [testing.AllocsPerRun].
func Allocated(what string, each float64, why string) Cost {
	c := Cost{What: what, Is: int64(each), Why: why}
	if dir, err := os.Getwd(); err == nil && c.Is > 0 { // a test runs in its own directory
		chapter, exercise := filepath.Base(filepath.Dir(dir)), filepath.Base(dir)
		c.Source = fmt.Sprintf("Every allocation adds work for the garbage collector. To find them, look for \"escapes "+
			"to heap\" in the output of:\n```\ngo build -gcflags=-m ./chapters/%s/%s\n```", chapter, exercise)
	}
	return c
}

// Tag runs f in a bubble and reports the costs that it returns. The scenario is a
// description in a sentence or two.
func Tag(t *testing.T, scenario string, f func(t *testing.T, s *story.Story, r *rand.Rand) []Cost) {
	t.Helper()
	if os.Getenv(variable) == "" {
		t.Skip("run by \"go tool workshop price\"")
	}
	t.Attr("scenario", scenario)
	for range 2 {
		var costs []Cost
		story.Bubble(t, scenario, func(t *testing.T, s *story.Story) {
			costs = f(t, s, rand.New(rand.NewPCG(1, 1)))
		})
		for _, c := range costs {
			text, err := json.Marshal(c)
			if err != nil {
				t.Fatal(err)
			}
			t.Attr("price", string(text))
		}
	}
}
