package service

import (
	"container/list"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
)

const (
	// spareConnections is how many a port adds to the pool beyond one for each call and two for each stream, whose page also makes calls.
	spareConnections = 1024
	// The pool leaves a quarter of the process's open files, up to maxReserved, for the store, the other members, the operators' ports
	// and the program itself.
	maxReserved = 4096
	// minIdle is how long a connection must have been idle to be closed for a new one. A busier one may have a request on its way.
	minIdle = time.Second
)

// A pool holds the permits for the connections of -api and -gateway. It is safe for concurrent use.
type pool struct {
	max     int64
	grpcMax int64  // of those, for -gateway, whose idle connections cannot be told from the others
	advice  string // what raises max

	mu             sync.Mutex
	open, grpcOpen int64
	idle           list.List // of *connection, longest idle first
}

func newPool(l gateway.Limits, ports int, openFiles int64) *pool {
	wanted := int64(ports) * (int64(l.MaxCalls) + 2*int64(l.MaxStreams) + spareConnections)
	if files := openFiles - min(openFiles/4, maxReserved); files < wanted {
		return &pool{max: files, grpcMax: files / int64(ports),
			advice: "the limit on open files (ulimit -n, or LimitNOFILE with systemd)"}
	}
	return &pool{max: wanted, grpcMax: wanted / int64(ports), advice: "-gateway-max-streams or -gateway-max-calls"}
}

// fit returns the limits of an HTTP port. In HTTP/1.1 each stream has a connection, so fit leaves some for ordinary calls.
func (p *pool) fit(l gateway.Limits) gateway.Limits {
	room := max(p.max-min(p.max/4, int64(l.MaxCalls)), 1)
	l.MaxStreams = uint32(min(int64(l.MaxStreams), room))
	return l
}

// take takes a permit, for which it closes an idle connection if necessary. It reports whether it could.
func (p *pool) take(grpc bool) bool {
	for {
		p.mu.Lock()
		allowed := !grpc || p.grpcOpen < p.grpcMax
		if allowed && p.open < p.max {
			p.count(grpc, 1)
			p.mu.Unlock()
			return true
		}
		oldest := p.idle.Front()
		spare := allowed && oldest != nil && time.Since(oldest.Value.(*connection).idleSince) >= minIdle
		p.mu.Unlock()
		if !spare {
			return false
		}
		_ = oldest.Value.(*connection).Close() // this frees its permit in any case
	}
}

// count adds n to the open connections. The caller must hold p.mu.
func (p *pool) count(grpc bool, n int64) {
	p.open += n
	if grpc {
		p.grpcOpen += n
	}
}

// setIdle records whether c is idle. The caller must hold p.mu.
func (p *pool) setIdle(c *connection, idle bool) {
	if c.place != nil {
		p.idle.Remove(c.place)
		c.place = nil
	}
	if idle && !c.closed && !c.isExcess {
		c.place, c.idleSince = p.idle.PushBack(c), time.Now()
	}
}
