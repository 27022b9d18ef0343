// Command lab runs a box office as three members in Docker, with Consul and PostgreSQL. It
// kills members while a crowd buys seats, and then audits the seats and the money. Run it
// from the root of the repository. It exits with status 1 if the audit fails.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
)

const customers = 1000

func main() {
	code := flag.String("code", "mine", "the box office to run: mine or solutions")
	port := flag.Int("port", 8090, "port of the seat map on 127.0.0.1")
	keep := flag.Bool("keep", false, "keep running after the audit, until interrupted")
	provider := flag.String("provider", "", "only serve the payment provider at this `address`, as the lab does in a container")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	program, known := map[string]string{"mine": "./chapters/capstone", "solutions": "./solutions/capstone"}[*code]
	var err error
	switch {
	case *provider != "":
		stop()
		server := http.Server{Addr: *provider, Handler: &payments.Fake{Latency: 400 * time.Millisecond}, ReadHeaderTimeout: time.Minute}
		err = server.ListenAndServe()
	case !known || flag.NArg() > 0:
		err = errors.New("usage: go run ./chapters/capstone/lab [-code mine|solutions] [-port N] [-keep]")
	default:
		err = run(ctx, program, *port, *keep)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "lab:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, program string, port int, keep bool) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return fmt.Errorf("%w; choose another port with -port", err)
	}
	f := &front{url: "http://" + listener.Addr().String(), began: time.Now()}
	server := &http.Server{Handler: f.handler(), ReadHeaderTimeout: time.Minute}
	defer server.Close()
	go func() { _ = server.Serve(listener) }() // returns when the server is closed

	c := &containers{name: fmt.Sprint("boxoffice-lab-", port), front: f}
	defer c.remove(context.WithoutCancel(ctx))
	if err := c.start(ctx, program); err != nil {
		return err
	}
	client := crowd.New(f.call)
	if _, err := client.Seats(ctx, "hamlet"); err != nil {
		return fmt.Errorf("the box office doesn't work yet: %w; run \"make test-capstone\"", err)
	}
	fmt.Printf("Watch the seat map at %s\n", f.url)
	f.logf("%d customers arrive", customers)
	if err := play(ctx, client, c); err != nil {
		return err
	}
	f.logf("auditing")
	report, err := audit(ctx, client, c)
	if err != nil {
		return err
	}
	f.update(func(s *labStatus) { s.Verdict, s.Failed = report.String(), len(report.Findings) > 0 })
	for _, finding := range report.Findings[:min(5, len(report.Findings))] {
		fmt.Println(finding)
	}
	fmt.Println(report)
	if sleep(ctx, time.Second) == nil && keep { // the second lets the page show the result
		<-ctx.Done()
	}
	if len(report.Findings) > 0 || report.Sold == 0 {
		return errors.New("the audit failed")
	}
	return nil
}

// play sends in the crowd, and meanwhile kills each member in turn. At most 60 customers are
// served at a time, so a slow machine takes longer instead of being overloaded.
func play(ctx context.Context, client *crowd.Client, c *containers) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	arriving, allArrived := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; sleep(arriving, 6*time.Second) == nil; i++ {
			if err := c.kill(ctx, i%members); err != nil {
				fail(err)
			}
		}
	})
	var interrupted atomic.Int64
	counter := make(chan struct{}, 60)
	for n := 0; n < customers && sleep(ctx, 60*time.Millisecond) == nil; n++ {
		counter <- struct{}{}
		running.Go(func() {
			defer func() { <-counter }()
			err := client.Visit(ctx, n, []string{"hamlet", "macbeth", "tosca", "carmen", "giselle"})
			if err != nil && (!errors.Is(err, errBuyUnknown) || interrupted.Add(1) > customers/5) {
				fail(err)
			}
		})
	}
	allArrived()
	running.Wait()
	return context.Cause(ctx)
}

// audit repeats the audit for up to 30 seconds while it fails, because payments may still be
// in progress. An unfinished purchase gets the five minutes that the Payments stage allows.
func audit(ctx context.Context, client *crowd.Client, c *containers) (crowd.Report, error) {
	for began := time.Now(); sleep(ctx, 4*time.Second) == nil; {
		var charged map[string]int64
		if err := getJSON(ctx, c.payments, &charged); err != nil {
			return crowd.Report{}, err
		}
		report, err := client.Audit(ctx, charged)
		limit := 30 * time.Second
		if report.Unfinished > 0 {
			limit = 5 * time.Minute
		}
		if err != nil || len(report.Findings) == 0 || time.Since(began) > limit {
			return report, err
		}
	}
	return crowd.Report{}, context.Cause(ctx)
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
