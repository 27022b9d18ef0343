package memory_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/testrig/storetest"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

func TestStore(t *testing.T) {
	statetest.TestStore(t, func(testing.TB) state.Store { return memory.New() })
}

func TestStore_Maps(t *testing.T) { storetest.TestMaps(t, memory.New()) }

func TestIndex_UnreadableRow(t *testing.T) { storetest.TestIndexWithUnreadableRow(t, memory.New()) }

func TestStore_InboxCheck(t *testing.T) { storetest.TestInboxCheck(t, memory.New()) }

func TestStore_QueuedFrom(t *testing.T) { storetest.TestQueuedFrom(t, memory.New()) }

func TestStore_Inspect(t *testing.T) { storetest.TestInspect(t, memory.New()) }

func TestStore_TraceParent(t *testing.T) { storetest.TestTraceParent(t, memory.New()) }
