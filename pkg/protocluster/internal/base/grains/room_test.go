package grains_test

import (
	"math"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
)

const mib = 1 << 20

func fits(r *grains.Room, c grains.Claim) bool { return !r.Exceeds(c) && !r.FullFor(c) }

func TestRoom_Limits(t *testing.T) {
	for name, row := range map[string]struct {
		maxBytes int
		used     int64
		claim    grains.Claim
		want     bool
	}{
		"up to its own limit":      {mib, 0, grains.Claim{Size: 1, Held: mib - 1}, true},
		"past its own limit":       {mib, 0, grains.Claim{Size: 2, Held: mib - 1}, false},
		"a large first message":    {mib, 0, grains.Claim{Size: 2 * mib}, true},
		"forwarded, past that":     {mib, 0, grains.Claim{Size: mib, Held: mib, Forwarded: true}, true},
		"forwarded, past twice it": {mib, 0, grains.Claim{Size: 2 * mib, Held: mib, Forwarded: true}, false},
		"a full kind":              {mib, 256 * mib, grains.Claim{Size: 1}, false},
		"forwarded to a full kind": {mib, 256 * mib, grains.Claim{Size: 1, Forwarded: true}, true},
		"a raised limit":           {128 * mib, 256 * mib, grains.Claim{Size: 1, Held: 64 * mib}, true},
		"no limit":                 {math.MaxInt, 1 << 30, grains.Claim{Size: 1, Held: 1 << 30}, true},
	} {
		r := &grains.Room{MaxBytes: row.maxBytes}
		r.Add(row.used)
		if got := fits(r, row.claim); got != row.want {
			t.Errorf("%s: fits = %v, want %v", name, got, row.want)
		}
	}
}

func TestRoom_LongBacklogsLeaveRoomForShortOnes(t *testing.T) {
	const size = 16 << 10
	r := &grains.Room{MaxBytes: grains.DefaultMaxBytes}
	fill := func() (held int64) {
		for ; fits(r, grains.Claim{Size: size, Held: held}); held += size {
			r.Add(size)
		}
		return held
	}

	for range 50 {
		fill()
	}
	if held := fill(); held < 100<<10 || r.Used() > 256*mib {
		t.Errorf("after 50 backlogs, another holds %d bytes and all hold %d; want at least 100 KiB, and at most 256 MiB", held, r.Used())
	}
}
