//go:build integration

package main

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func TestLesson_OnConsul(t *testing.T) {
	took := killAndRestart(t, consultest.Start(t, consultest.Config{}).Address)
	t.Logf("user/123 answered elsewhere after %v", took)
	if took > 10*time.Second {
		soak.Latef(t, "the failover took %v, want at most 10s", took)
	}
}
