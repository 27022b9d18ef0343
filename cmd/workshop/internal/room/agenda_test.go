package room_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestRoom_FollowsTheAgendasTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := workshop(t)
		plan := func(row string) { fixture.Write(t, c.Root, agenda.Guide, "# Short\n| 0:00 | "+row+" |\n") }
		plan("5 | Exercise Two")
		short, err := agenda.Load(c, "short")
		require.NoError(t, err)
		r := open(t, c)
		r.SetAgenda(short)
		stop := serve(t, r, newNetwork())
		defer stop()

		plan("7 | Exercise One")
		testkit.Advance(3 * time.Second)
		assert.Equal(t, []string{"9.1"}, send(t, r, 1, nil).Agenda.IDs)
		assert.Contains(t, page(t, r), "0 of 7")

		stop()
		plan("8 | Exercise One")
		assert.Contains(t, page(t, open(t, c)), "0 of 8")
	})
}
