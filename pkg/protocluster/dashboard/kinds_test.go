package dashboard_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
)

func TestKinds_WarnsOfSchedulesWithoutAMethod(t *testing.T) {
	store := memory.New()
	service := new(dashboardpb.AskRequest).ProtoReflect().Descriptor().ParentFile().Services().Get(0) // any service will do
	kind := grain.NewKind(service, func() int { return 0 }, grain.Handlers[int]{"Original Current": {}}, state.Durable(store, state.Type[int]{}))
	kind.Name = "user"
	inspecting(t, func(t *testing.T, g *fixture, _ *memory.Store) {
		later := time.Now().Add(time.Hour)
		for i, method := range []string{"Original", "Current", "Gone", "Gone"} {
			save(t, store, &driver.Change{ID: user(i), Keep: true, Appointments: []driver.Reminder{
				{ID: user(i), Name: grains.ScheduledCall{Method: method, Type: "a.B"}.Name(), At: later, Wake: later},
				{ID: user(i), Name: "Ordinary()", At: later, Wake: later},
			}})
		}
		text := g.text(&dashboardpb.AskRequest{Command: "kinds"})
		assert.Regexp(t, `! Kind user has no method Gone, .*original_method`, text)
		assert.Equal(t, 1, strings.Count(text, "has no method"), text)
	}, func(c *fixtureConfig) { c.kind = kind })
}
