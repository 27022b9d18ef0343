//go:build integration

package postgres_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
)

// The connections of an idle store fail in their pings, and must not keep their slots either.
func TestIdleStoreLeavesSilentPrimary(t *testing.T) {
	primary := postgrestest.Start(t, "fsync = off")
	standby, url := primary.StartStandby()
	s := open(t, url+" pool_max_conns=1")
	background.Sleep(t.Context(), 1100*time.Millisecond)
	primary.Freeze()
	standby.Promote()
	promoted := time.Now()
	eventually(t, func() error { return s.Save(t.Context(), change(0, `1`)) })
	assert.Less(t, time.Since(promoted), 10*time.Second)
}
