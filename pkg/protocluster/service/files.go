package service

import (
	"sync/atomic"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
)

// The connections of callers leave a quarter of the process's open files, up to maxReserved, for the store, the other members, the
// operators' ports and the program itself.
const maxReserved = 4096

// A fileBudget counts the connections of -api and -gateway, which share the open files.
type fileBudget struct {
	max  int64
	used atomic.Int64
}

func newFileBudget(limit int64) *fileBudget {
	return &fileBudget{max: limit - min(limit/4, maxReserved)}
}

// fit returns the limits of an HTTP port. In HTTP/1.1 each stream has a connection, so fit leaves some for ordinary calls.
// If the port can use HTTP/2, it still gets as many streams as calls.
func (b *fileBudget) fit(l gateway.Limits, multiplexed bool) gateway.Limits {
	room := max(b.max-min(b.max/4, int64(l.MaxCalls)), 1)
	if multiplexed {
		room = max(room, int64(l.MaxCalls))
	}
	l.MaxStreams = uint32(min(int64(l.MaxStreams), room))
	return l
}
