package grains_test

import (
	"math"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const mib = 1 << 20

func fits(r *grains.MemoryQuota, c grains.QuotaRequest) bool {
	return !c.ExceedsMailbox() && !r.Exceeds(c) && !r.FullFor(c)
}

func TestRoom_Limits(t *testing.T) {
	for name, row := range map[string]struct {
		maxBytes int
		used     int64
		claim    grains.QuotaRequest
		want     bool
	}{
		"below its own limit":         {mib, 0, grains.QuotaRequest{Held: mib - 1}, true},
		"at its own limit":            {mib, 0, grains.QuotaRequest{Held: mib}, false},
		"forwarded, past that":        {mib, 0, grains.QuotaRequest{Held: 2*mib - 1, Access: grains.Forwarded}, true},
		"forwarded, at twice it":      {mib, 0, grains.QuotaRequest{Held: 2 * mib, Access: grains.Forwarded}, false},
		"promised":                    {mib, 1 << 40, grains.QuotaRequest{Held: 1 << 30, Access: grains.Promised}, true},
		"a full kind":                 {mib, 256 * mib, grains.QuotaRequest{}, false},
		"forwarded to a full kind":    {mib, 256 * mib, grains.QuotaRequest{Access: grains.Forwarded}, true},
		"a raised limit":              {128 * mib, 256 * mib, grains.QuotaRequest{Held: 64 * mib}, true},
		"no limit":                    {math.MaxInt, 1 << 30, grains.QuotaRequest{Held: 1 << 30}, true},
		"a full mailbox":              {mib, 0, grains.QuotaRequest{Queued: 1, MailboxLimit: 1}, false},
		"forwarded to a full mailbox": {mib, 0, grains.QuotaRequest{Queued: 9, MailboxLimit: 1, Access: grains.Forwarded}, true},
	} {
		r := &grains.MemoryQuota{MaxBytes: row.maxBytes}
		r.Add(row.used)
		if got := fits(r, row.claim); got != row.want {
			t.Errorf("%s: fits = %v, want %v", name, got, row.want)
		}
	}
}

func TestRoom_LongBacklogsLeaveRoomForShortOnes(t *testing.T) {
	const size = 16 << 10
	r := &grains.MemoryQuota{MaxBytes: grains.DefaultMaxBytes}
	fill := func() (held int64) {
		for ; fits(r, grains.QuotaRequest{Held: held}); held += size {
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
		claim grains.QuotaRequest
		want  float64
	}{
		"bytes":              {0, grains.QuotaRequest{Held: mib / 2, Queued: 1, MailboxLimit: 8}, 0.5},
		"messages":           {0, grains.QuotaRequest{Held: mib / 2, Queued: 16, MailboxLimit: 8}, 2},
		"a nearly full kind": {250 * mib, grains.QuotaRequest{Held: mib / 2}, 1},
		"an overdrawn kind":  {384 * mib, grains.QuotaRequest{}, 1.5},
	} {
		r := &grains.MemoryQuota{MaxBytes: mib}
		r.Add(row.used)
		if got := r.Fill(row.claim); got != row.want {
			t.Errorf("%s: Fill = %v, want %v", name, got, row.want)
		}
	}
}
