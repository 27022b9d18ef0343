package peers

import (
	"context"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestVote(t *testing.T) {
	const day = 24 * time.Hour
	older := func(offset time.Duration) reading { return reading{offset: offset, steadyFor: 2 * time.Hour} }
	newer := func(offset time.Duration) reading { return reading{offset: offset, steadyFor: time.Minute} }
	database := func(offset time.Duration) reading { return reading{offset: offset, isStore: true} }
	rows := []struct {
		name     string
		trusted  bool
		readings []reading
		silent   int
		loses    bool
	}{
		{name: "alone"},
		{name: "within the tolerance", readings: []reading{older(maxOffset), older(-maxOffset)}},
		{name: "against an older member", readings: []reading{older(maxOffset + time.Second)}, loses: true},
		{name: "against a newer member", readings: []reading{newer(day)}},
		{name: "against two newer members", trusted: true, readings: []reading{newer(-day), newer(-day)}, loses: true},
		{name: "against two that disagree", readings: []reading{newer(day), newer(-day)}},
		{name: "centuries apart", readings: []reading{older(math.MinInt64)}, loses: true},
		{name: "new against the database", readings: []reading{database(day)}, loses: true},
		{name: "trusted against the database", trusted: true, readings: []reading{database(day)}},
		{name: "with a member against the database", readings: []reading{newer(0), database(day)}},
		{name: "with the database against an older member", readings: []reading{older(day), database(0)}},
		{name: "with the database against two members", readings: []reading{older(day), older(day), database(0)}},
		{name: "against a newer member and the database", trusted: true, readings: []reading{newer(day), database(day)}, loses: true},
		{name: "trusted with silent witnesses", trusted: true, readings: []reading{older(day)}, silent: 1},
		{name: "new with silent witnesses", readings: []reading{older(day)}, silent: 1, loses: true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			v := vote{trusted: row.trusted, steadyFor: time.Hour, readings: row.readings}
			for range row.silent {
				v.silent = append(v.silent, context.DeadlineExceeded)
			}
			assert.Equal(t, row.loses, v.outvotedBy() != nil)
		})
	}
}
