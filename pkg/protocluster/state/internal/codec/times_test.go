package codec_test

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type (
	dated    struct{ time.Time }
	calendar struct {
		At     time.Time
		Items  []*item
		ByName map[string]item
		Day    dated
		ByTime map[time.Time]int
		ByDay  map[dated]int
		cache  time.Time `json:"-"`
	}
)

func TestValue_RefusesTimesThatWouldLoadDifferently(t *testing.T) {
	in := func(zone string) time.Time {
		l, err := time.LoadLocation(zone)
		require.NoError(t, err)
		return time.Date(2027, 3, 1, 9, 0, 0, 0, l)
	}
	zurich, now := in("Europe/Zurich"), time.Now()
	for _, tt := range []struct {
		name  string
		value calendar
		want  string // empty if it can be stored
	}{
		{"zone", calendar{At: zurich}, ".At would lose its time zone, Europe/Zurich"},
		{"zone at UTC", calendar{Items: []*item{{Due: in("Europe/London")}}}, ".Items[0].Due would lose"},
		{"zone in a map", calendar{ByName: map[string]item{"a": {Due: zurich}}}, ".ByName[a].Due would lose"},
		{"embedded zone", calendar{Day: dated{zurich}}, ".Day.Time would lose"},
		{"offset with seconds", calendar{At: now.In(time.FixedZone("", 61))}, ".At would load as a different time"},
		{"zone in a key", calendar{ByTime: map[time.Time]int{zurich: 1}}, "would load as a different key"},
		{"clock reading in a key", calendar{ByTime: map[time.Time]int{now: 1}}, "would load as a different key"},
		{"named offset in a key", calendar{ByDay: map[dated]int{{now.In(time.FixedZone("CET", 3600))}: 1}}, "a different key"},
		{"now", calendar{At: now}, ""},
		{"UTC", calendar{At: zurich.UTC(), ByTime: map[time.Time]int{now.UTC(): 1, {}: 2}}, ""},
		{"fixed offset", calendar{At: now.In(time.FixedZone("IST", 19800))}, ""},
		{"not stored", calendar{cache: zurich}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, _, err := codecOf[calendar](t, nil).PrepareValue(&tt.value)
			if tt.want == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, tt.want)
			}
		})
	}
}
