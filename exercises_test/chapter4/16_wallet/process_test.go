package wallet_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/rpc"
	"os"
	"testing"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
)

// These environment variables make the test binary run as a member.
const (
	nameVariable = "WALLET_MEMBER"
	testVariable = "WALLET_TEST_ADDRESS"
)

// maxLifetime ends a member that the test has failed to end.
const maxLifetime = time.Minute

func TestMain(m *testing.M) {
	name := os.Getenv(nameVariable)
	if name == "" {
		os.Exit(m.Run())
	}
	if err := runMember(name, os.Getenv(testVariable)); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runMember serves deposits until the test closes the standard input.
func runMember(name, testAddress string) error {
	ctx, cancel := context.WithTimeout(context.Background(), maxLifetime)
	defer cancel()
	go func() { // ends with the process
		_, _ = io.Copy(io.Discard, os.Stdin)
		cancel()
	}()
	test, err := rpc.Dial("tcp", testAddress)
	if err != nil {
		return err
	}
	listener, err := serve(&Member{ctx, newMember(remoteLink{name, test})})
	if err != nil {
		return err
	}
	defer listener.Close()
	if err := test.Call("Cluster.Join", Request{Member: name, Address: listener.Addr().String()}, nil); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// serve makes the methods of service available on a local port, until the listener is closed.
func serve(service any) (net.Listener, error) {
	server := rpc.NewServer()
	if err := server.Register(service); err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go server.ServeConn(conn) // ends when either process does
		}
	}()
	return listener, nil
}

// Member is the service of a member's process.
type Member struct {
	ctx    context.Context
	member *member
}

func (m *Member) Deposit(d wallet.Deposit, balance *int64) (err error) {
	*balance, err = m.member.deposit(m.ctx, d)
	return err
}

// A Request is a member's call to the test's process.
type Request struct {
	Member  string
	Address string
	Point   point
	Data    []byte
}

// A remoteLink is the link of a member that runs in its own process.
type remoteLink struct {
	name string
	test *rpc.Client
}

func (l remoteLink) reach(p point) error {
	return l.test.Call("Cluster.Reach", Request{Member: l.name, Point: p}, nil)
}

func (l remoteLink) load() (data []byte, err error) {
	err = l.test.Call("Cluster.Load", Request{Member: l.name}, &data)
	return data, err
}

func (l remoteLink) save(data []byte) error {
	err := l.test.Call("Cluster.Save", Request{Member: l.name, Data: data}, nil)
	if errors.Is(err, rpc.ServerError(wallet.ErrRejected.Error())) {
		return wallet.ErrRejected
	}
	return err
}
