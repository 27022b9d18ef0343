package grains_test

import (
	"math"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const mib = 1 << 20

func fits(r *grains.Room, c grains.Claim) bool {
	return !c.ExceedsMailbox() && !r.Exceeds(c) && !r.FullFor(c)
}

func TestRoom_Limits(t *testing.T) {
	for name, row := range map[string]struct {
		maxBytes int
		used     int64
		claim    grains.Claim
		want     bool
	}{
		"below its own limit":         {mib, 0, grains.Claim{Held: mib - 1}, true},
		"at its own limit":            {mib, 0, grains.Claim{Held: mib}, false},
		"forwarded, past that":        {mib, 0, grains.Claim{Held: 2*mib - 1, Access: grains.Forwarded}, true},
		"forwarded, at twice it":      {mib, 0, grains.Claim{Held: 2 * mib, Access: grains.Forwarded}, false},
		"promised":                    {mib, 1 << 40, grains.Claim{Held: 1 << 30, Access: grains.Promised}, true},
		"a full kind":                 {mib, 256 * mib, grains.Claim{}, false},
		"forwarded to a full kind":    {mib, 256 * mib, grains.Claim{Access: grains.Forwarded}, true},
		"a raised limit":              {128 * mib, 256 * mib, grains.Claim{Held: 64 * mib}, true},
		"no limit":                    {math.MaxInt, 1 << 30, grains.Claim{Held: 1 << 30}, true},
		"a full mailbox":              {mib, 0, grains.Claim{Queued: 1, MailboxLimit: 1}, false},
		"forwarded to a full mailbox": {mib, 0, grains.Claim{Queued: 9, MailboxLimit: 1, Access: grains.Forwarded}, true},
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
		for ; fits(r, grains.Claim{Held: held}); held += size {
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

func TestRoom_FillFollowsTheNearestLimit(t *testing.T) {
	for name, row := range map[string]struct {
		used  int64
		claim grains.Claim
		want  float64
	}{
		"bytes":              {0, grains.Claim{Held: mib / 2, Queued: 1, MailboxLimit: 8}, 0.5},
		"messages":           {0, grains.Claim{Held: mib / 2, Queued: 16, MailboxLimit: 8}, 2},
		"a nearly full kind": {250 * mib, grains.Claim{Held: mib / 2}, 1},
		"an overdrawn kind":  {384 * mib, grains.Claim{}, 1.5},
	} {
		r := &grains.Room{MaxBytes: mib}
		r.Add(row.used)
		if got := r.Fill(row.claim); got != row.want {
			t.Errorf("%s: Fill = %v, want %v", name, got, row.want)
		}
	}
}
