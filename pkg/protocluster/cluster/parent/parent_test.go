//go:build linux || darwin

package parent_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/parent"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/seatpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
)

// These environment variables make the test binary run under a parent. They select the
// child's action and the address to notify.
const (
	actVariable   = "PARENT_TEST_ACT"
	otherVariable = "PARENT_TEST_OTHER"
	tlsVariable   = "PARENT_TEST_TLS" // the certificate directory, or "" for no TLS
	ageVariable   = "PARENT_TEST_AGE" // the number of ancestor test processes
)

// oldest limits the ancestry depth, so that a bug cannot start processes forever.
const oldest = 6

func TestMain(m *testing.M) {
	act := os.Getenv(actVariable)
	if act == "" {
		os.Exit(m.Run())
	}
	age, _ := strconv.Atoi(os.Getenv(ageVariable))
	if age > oldest || os.Setenv(ageVariable, strconv.Itoa(age+1)) != nil {
		os.Exit(99)
	}
	secure, err := certificate(os.Getenv(tlsVariable))
	if err != nil {
		panic(err)
	}
	parent.Run(&parent.Config{TLS: secure})
	link := parentlink.Find()
	link.Tell("one", []string{"127.0.0.1:1"})
	link.Tell("one", []string{os.Getenv(otherVariable)})
	link.Tell("two", []string{os.Getenv(otherVariable)})
	perform(act, link)
	os.Exit(0)
}

// perform runs the child's action.
func perform(act string, link *parentlink.Link) {
	up := func() { fmt.Println(os.Getpid(), link.Digest()) }
	switch act {
	case "exit":
		up()
		os.Exit(7)
	case "panic":
		up()
		panic("test panic")
	case "leave":
		link.Tell("one", nil)
		link.Tell("two", nil)
		up()
	case "leave children":
		grandchild := exec.Command("sleep", "60") // inherits the link without being aware of it
		grandchild.ExtraFiles = []*os.File{os.NewFile(3, "link")}
		if err := grandchild.Start(); err != nil {
			panic(err)
		}
		fmt.Println(os.Getpid(), link.Digest(), grandchild.Process.Pid)
		os.Exit(0)
	case "start another":
		next := exec.Command(os.Args[0])
		next.Env, next.Stdout = append(os.Environ(), actVariable+"=exit"), os.Stdout
		err := next.Run()
		fmt.Println(err)
		os.Exit(next.ProcessState.ExitCode() + 1)
	case "wait":
		told := make(chan os.Signal, 8)
		signal.Notify(told, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGINT)
		up()
		for s := range told {
			fmt.Println(s)
			if s == syscall.SIGTERM {
				return
			}
		}
	}
}

// other is a fake member that receives exit reports.
type other struct {
	seatpb.UnimplementedSeatServer
	address string
	ended   chan string // receives the digest of each reported secret
}

func (o *other) Ended(_ context.Context, e *seatpb.Ending) (*seatpb.Buried, error) {
	o.ended <- parentlink.Digest(e.GetSecret())
	return &seatpb.Buried{Members: 1}, nil
}

func listen(t *testing.T) *other {
	t.Helper()
	o := &other{ended: make(chan string, 8)}
	o.address = serve(t, o)
	return o
}

// serve starts a gRPC server for member and returns its address.
func serve(t *testing.T, member seatpb.SeatServer, options ...grpc.ServerOption) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	server := grpc.NewServer(options...)
	seatpb.RegisterSeatServer(server, member)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

// program is a running parent and its child.
type program struct {
	cmd    *exec.Cmd
	lines  *bufio.Scanner
	child  int
	digest string
	rest   []string // the remaining words of the child's first line
}

func start(t *testing.T, o *other, act string) *program {
	t.Helper()
	return startWith(t, exec.CommandContext(t.Context(), os.Args[0]), o, act)
}

func startWith(t *testing.T, cmd *exec.Cmd, o *other, act string) *program {
	t.Helper()
	p := &program{cmd: cmd}
	p.cmd.Env = append(os.Environ(), actVariable+"="+act, otherVariable+"="+o.address)
	out, err := p.cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, p.cmd.Start())
	p.lines = bufio.NewScanner(out)
	require.True(t, p.lines.Scan())
	words := strings.Fields(p.lines.Text())
	require.GreaterOrEqual(t, len(words), 2, "%q", p.lines.Text())
	p.child, err = strconv.Atoi(words[0])
	require.NoError(t, err)
	p.digest, p.rest = words[1], words[2:]
	assert.NotEqual(t, p.cmd.Process.Pid, p.child)
	return p
}

// status waits for the parent and returns its exit status.
func (p *program) status(t *testing.T) int {
	t.Helper()
	err := p.cmd.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	require.NoError(t, err)
	return 0
}

func TestRun_ReportsChildExit(t *testing.T) {
	for _, row := range []struct {
		act    string
		signal syscall.Signal // sent to the child
		status int
	}{
		{"exit", 0, 7},
		{"panic", 0, 2},
		{"wait", syscall.SIGKILL, 128 + 9},
		{"wait", syscall.SIGABRT, 2}, // the Go runtime exits with status 2
	} {
		t.Run(fmt.Sprint(row.act, " ", row.signal), func(t *testing.T) {
			o := listen(t)
			p := start(t, o, row.act)
			if row.signal != 0 {
				require.NoError(t, syscall.Kill(p.child, row.signal))
			}
			assert.Equal(t, p.digest, <-o.ended)
			assert.Equal(t, row.status, p.status(t))
			assert.ErrorIs(t, syscall.Kill(p.child, 0), syscall.ESRCH)
			assert.Empty(t, o.ended, "exit was reported more than once")
		})
	}
}

// The parent notifies the members and exits even if its log output is blocked.
func TestRun_BlockedLog(t *testing.T) {
	unread, log, err := os.Pipe()
	require.NoError(t, err)
	defer unread.Close()
	defer log.Close()
	fd := int(log.Fd()) //nolint:gosec // descriptors fit in an int
	require.NoError(t, syscall.SetNonblock(fd, true))
	for _, size := range []int{4096, 1} {
		for err = nil; err == nil; {
			_, err = syscall.Write(fd, make([]byte, size))
		}
		require.ErrorIs(t, err, syscall.EAGAIN, "pipe should be full")
	}
	require.NoError(t, syscall.SetNonblock(fd, false))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	o, cmd := listen(t), exec.CommandContext(ctx, os.Args[0])
	cmd.Stderr = log
	p := startWith(t, cmd, o, "exit")
	assert.Equal(t, p.digest, <-o.ended)
	assert.Equal(t, 7, p.status(t))
}

// A member that uses TLS rejects a parent without a certificate.
func TestRun_ReportsOverTLS(t *testing.T) {
	folder := t.TempDir()
	issue(t, folder)
	secure, err := certificate(folder)
	require.NoError(t, err)
	secure.ClientAuth, secure.ClientCAs = tls.RequireAndVerifyClientCert, secure.RootCAs
	o := &other{ended: make(chan string, 8)}
	o.address = serve(t, o, grpc.Creds(credentials.NewTLS(secure)))
	assert.Equal(t, 7, start(t, o, "exit").status(t))
	assert.Empty(t, o.ended)
	t.Setenv(tlsVariable, folder)
	p := start(t, o, "exit")
	assert.Equal(t, p.digest, <-o.ended)
	assert.Equal(t, 7, p.status(t))
}

// A member that rejects the exit report must not affect the exit status.
func TestRun_ToleratesRejectedReport(t *testing.T) {
	rejecting := &other{address: serve(t, seatpb.UnimplementedSeatServer{})}
	assert.Equal(t, 7, start(t, rejecting, "exit").status(t))
}

func TestRun_NoReportAfterGracefulLeave(t *testing.T) {
	o := listen(t)
	assert.Zero(t, start(t, o, "leave").status(t))
	assert.Empty(t, o.ended)
}

// A stopped process is not reported as exited.
func TestRun_NoReportForStoppedChild(t *testing.T) {
	o := listen(t)
	p := start(t, o, "wait")
	require.NoError(t, syscall.Kill(p.child, syscall.SIGSTOP))
	select {
	case <-o.ended:
		t.Error("stopped process was reported as exited")
	case <-time.After(300 * time.Millisecond):
	}
	require.NoError(t, syscall.Kill(p.child, syscall.SIGKILL))
	assert.Equal(t, p.digest, <-o.ended)
	assert.Equal(t, 137, p.status(t))
}

func TestRun_ForwardsSignals(t *testing.T) {
	o := listen(t)
	p := start(t, o, "wait")
	for _, s := range []syscall.Signal{syscall.SIGUSR1, syscall.SIGTERM} {
		require.NoError(t, p.cmd.Process.Signal(s))
		require.True(t, p.lines.Scan())
		assert.Equal(t, s.String(), p.lines.Text())
	}
	assert.Zero(t, p.status(t))
}

// Killing the parent kills the child, and no exit is reported.
func TestRun_ChildExitsWithParent(t *testing.T) {
	o := listen(t)
	p := start(t, o, "wait")
	require.NoError(t, p.cmd.Process.Kill())
	assert.False(t, p.lines.Scan(), "standard output should close when the child exits")
	assert.Equal(t, -1, p.status(t))
	assert.Empty(t, o.ended)
}

// The child's own children may outlive it and keep inherited descriptors open.
func TestRun_DoesNotWaitForGrandchildren(t *testing.T) {
	o := listen(t)
	p := start(t, o, "leave children")
	grandchild, err := strconv.Atoi(p.rest[0])
	require.NoError(t, err)
	defer func() { assert.NoError(t, syscall.Kill(grandchild, syscall.SIGKILL)) }()
	assert.Equal(t, p.digest, <-o.ended)
	assert.Zero(t, p.status(t))
}

// A child may start another program that also uses a parent.
func TestRun_Nested(t *testing.T) {
	o := listen(t)
	p := start(t, o, "start another")
	assert.Equal(t, p.digest, <-o.ended, "the nested program should exit first")
	assert.NotEqual(t, p.digest, <-o.ended)
	assert.Equal(t, 8, p.status(t))
}
