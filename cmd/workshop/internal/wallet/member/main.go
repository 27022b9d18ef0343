// Command member is one member of the wallet lab. It runs package walletlab, reports what the learner's
// code does, and injects the faults that the auditor asks for. Its goroutines end with the process.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

// start is time 0 on the member's clock.
var start = time.Now()

func main() {
	debug.SetMaxStack(16 << 20)  // by default, endless recursion would take a gigabyte in each process
	log.SetFlags(log.Lshortfile) // tells the auditor which exercise called log.Fatal
	input := json.NewDecoder(os.Stdin)
	var config wire.Config
	if err := input.Decode(&config); err != nil {
		abort(err)
	}
	ctx := context.Background()
	h := newHost(config)
	go h.watchdog.run()
	go func() { abort(h.run(ctx)) }()
	for {
		var c wire.Command
		if input.Decode(&c) != nil {
			return // the auditor is gone
		}
		go func() { // a paused request must not hold up Resume
			reply := h.execute(ctx, c)
			reply.Kind = wire.Reply
			reply.Number = c.Call
			emit(reply)
		}()
	}
}

// emitting counts the calls to emit that are in progress.
var emitting atomic.Int64

// emit sends e to the auditor.
func emit(e wire.Event) {
	emitting.Add(1)
	defer emitting.Add(-1)
	e.Clock = time.Since(start)
	text, _ := json.Marshal(e) // an Event always encodes
	fmt.Printf("%s%s\n", wire.Marker, text)
}

func abort(err error) {
	emit(wire.Event{Kind: wire.Aborted, Error: errorText(err)})
	os.Exit(1)
}

// errorText returns the beginning of err's text. It is empty only if err is nil.
func errorText(err error) string {
	switch {
	case err == nil:
		return ""
	case err.Error() == "":
		return "an error without a text"
	}
	return fmt.Sprintf("%.200s", err)
}
