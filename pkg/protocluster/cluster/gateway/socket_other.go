//go:build !linux

package gateway

import (
	"net"
	"time"
)

func limitUnsent(net.Conn, int) {}

func limitUnacknowledged(net.Conn, time.Duration) {}
