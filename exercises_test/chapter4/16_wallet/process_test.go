package wallet_test

import (
	"context"
	"errors"
	"net/rpc"
	"os"
	"runtime/debug"
	"testing"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/child"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(200) // the searches make a lot of garbage, but a larger heap costs more in page faults than it saves
	os.Exit(child.Run(context.Background(), m, func(ctx context.Context, name string, test *rpc.Client) any {
		return &Member{ctx, newMember(remoteLink{name, test})}
	}))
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
	Member string
	Point  point
	Data   []byte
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
