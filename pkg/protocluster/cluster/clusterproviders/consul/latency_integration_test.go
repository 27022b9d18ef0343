//go:build integration

package consul_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

// BenchmarkViewChange reports the latency of the calls that make up a view change, for views of
// 3 and 1,000 members.
func BenchmarkViewChange(b *testing.B) {
	for mode, config := range map[string]consultest.Config{"memory": {}, "disk": {Dir: b.TempDir()}} {
		agent := consultest.Start(b, config)
		for _, members := range []int{3, 1000} {
			b.Run(fmt.Sprintf("%s/members=%d", mode, members), func(b *testing.B) { benchmarkViewChange(b, agent, members) })
		}
	}
}

func benchmarkViewChange(b *testing.B, agent *consultest.Agent, members int) {
	b.Helper()
	writer, watcher := goLive(b, agent), goLive(b, agent)
	var writes, reads, watches []time.Duration
	data := strings.Repeat("x", 200*members)
	version := writer.read().Version
	for b.Loop() {
		since := watcher.read()
		noticed, errs := make(chan time.Time, 1), make(chan error, 1)
		go func() {
			errs <- watcher.store.Wait(watcher.within(eventTimeout), since)
			noticed <- time.Now()
		}()
		<-time.After(15 * time.Millisecond) // let the watch start
		begin := time.Now()
		version = writer.write(fmt.Sprint(version, data), version)
		done := time.Now()
		if err := <-errs; err != nil {
			b.Fatal(err)
		}
		writes, watches = append(writes, done.Sub(begin)), append(watches, (<-noticed).Sub(begin))
		begin = time.Now()
		writer.read()
		reads = append(reads, time.Since(begin))
	}
	b.ReportMetric(0, "ns/op") // it would be mostly the wait for the watch to start
	for name, all := range map[string][]time.Duration{"write": writes, "read": reads, "watch": watches} {
		slices.Sort(all)
		for _, share := range []int{50, 90, 99} {
			b.ReportMetric(all[(len(all)-1)*share/100].Seconds()*1000, fmt.Sprintf("%s-p%d-ms", name, share))
		}
	}
}
