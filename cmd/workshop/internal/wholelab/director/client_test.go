package main

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A refuser is the input of a member that refuses every request.
type refuser struct {
	cluster *cluster
	healthy bool
}

func (r refuser) Write(p []byte) (int, error) {
	var c wholewire.Command
	err := json.Unmarshal(p, &c)
	r.cluster.receive(wholewire.Event{Kind: wholewire.Replied, Request: c.Request, Error: "not serving", Refused: true, Healthy: r.healthy})
	return len(p), err
}

// refusedBy returns the error that ends a scenario in which all members refuse.
func refusedBy(t *testing.T, healthy ...bool) (err error) {
	synctest.Test(t, func(t *testing.T) {
		members := &cluster{live: map[string]*member{}}
		for i, healthy := range healthy {
			members.live[wholelab.Members[i]] = &member{Input: refuser{members, healthy}, Process: new(process.Process)}
		}
		members.begin(wholelab.Trial, "")

		c := newClient(&driver{cluster: members, ctx: t.Context()}, wholelab.Members...)
		kill(c)
		assert.Empty(t, c.ledger.list())
		err = c.err
	})
	return err
}

func TestClient_BlamesRefusalsOnHealthyMembers(t *testing.T) {
	var f *fatal
	require.ErrorAs(t, refusedBy(t, true, true, true), &f)
	assert.Equal(t, wallet.Refuses, f.Harm)
}

func TestClient_DoesNotJudgeWhileHeartbeatsAreSlow(t *testing.T) {
	require.ErrorIs(t, refusedBy(t, true, false, true), errTimeout)
}

func TestLedger_ReadsTheDigitsOfABalance(t *testing.T) {
	for balance, want := range map[int64][]string{
		111: nil, 101: {"lost $10"}, 0: {"lost $111"}, 221: {"doubled $110"}, 120: {"lost $1", "doubled $10"},
		-111: {"wrong balance"}, 1111: {"wrong balance"},
	} {
		l := ledger{total: 111, latest: 100}
		assert.Equal(t, want != nil, l.audit("n1", balance))
		var got []string
		for _, f := range l.list() {
			got = append(got, f.Summary)
		}
		assert.Equal(t, want, got, "balance %d", balance)
	}
}
