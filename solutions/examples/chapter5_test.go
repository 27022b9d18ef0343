package examples

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
	nemesis "github.com/protocluster/workshop/solutions/chapter5/04_nemesis"
	history "github.com/protocluster/workshop/solutions/chapter5/05_history"
)

func TestProbe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system, shutdown := newSystem()
		defer shutdown()
		doubler := system.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if n, ok := ctx.Message().(int); ok {
				ctx.Respond(2 * n)
			}
		}))

		probe := testkit.NewProbe(t, system)
		probe.Request(doubler, 21)
		require.Equal(t, 42, testkit.Expect[int](probe))
	})
}

func TestVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rang atomic.Bool
		time.AfterFunc(time.Hour, func() { rang.Store(true) })
		time.Sleep(time.Hour)
		synctest.Wait() // the alarm is due at this same instant
		require.True(t, rang.Load())
	})
}

func Example_nemesis() {
	world := func(s nemesis.Schedule) error {
		for _, f := range s {
			if f.What == "pause" && f.For > 3*time.Second {
				return errors.New("two activations")
			}
		}
		return nil
	}
	fmt.Println(nemesis.Break(world, 1))
	// Output: 1.7s pause m3 for 3.8s <nil>
}

func Example_history() {
	ops := []history.Op{
		{Client: "ann", Add: 1, Start: 0, End: 100},
		{Client: "bob", Read: 1, Start: 10, End: 60},
		{Client: "cid", Read: 0, Start: 70, End: 120},
	}
	fmt.Println("without cid:", history.Check(ops[:2]) == nil)
	fmt.Println("with cid:", history.Check(ops) == nil)
	// Output:
	// without cid: true
	// with cid: false
}
