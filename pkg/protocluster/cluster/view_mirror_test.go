package cluster_test

import (
	"context"
	"reflect"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// fieldsOf returns the names of the fields of T.
func fieldsOf[T any](except ...string) (names []string) {
	for field := range reflect.TypeFor[T]().Fields() {
		if !slices.Contains(except, field.Name) {
			names = append(names, field.Name)
		}
	}
	return names
}

// The mirrors of Identity need no test, because the compiler checks their conversions.
func TestRoster_MirrorsPublicTypes(t *testing.T) {
	assert.Equal(t, []cluster.Status{cluster.Joining, cluster.Up, cluster.Leaving, cluster.Down},
		[]cluster.Status{cluster.Status(roster.Joining), cluster.Status(roster.Up), cluster.Status(roster.Leaving), cluster.Status(roster.Down)})
	assert.ElementsMatch(t, fieldsOf[cluster.Member](), fieldsOf[roster.Member]())
	assert.ElementsMatch(t, fieldsOf[cluster.View](), fieldsOf[roster.View]("Stamp", "ClusterID", "Removed", "Public"))
}

// inventing is a provider that adds a member to each report.
type inventing struct {
	cluster.Provider

	member cluster.Member
}

type inventingNode struct {
	cluster.Node

	member cluster.Member
}

func (p inventing) Run(ctx context.Context, node cluster.Node) error {
	return p.Provider.Run(ctx, inventingNode{node, p.member})
}

func (n inventingNode) Report(members []cluster.Member) {
	n.Node.Report(append(slices.Clone(members), n.member))
}

func TestView_HasEveryFieldOfAReport(t *testing.T) {
	want := cluster.Member{ID: "id", Address: "10.0.0.7:1", Kinds: []string{"kind"}, Status: cluster.Leaving, Weight: 2}
	testkit.Run(t, 1, func(t *testing.T, c *testkit.Cluster) {
		n := c.New(func(c *cluster.Config) { c.Provider = inventing{c.Provider, want} })
		require.NoError(t, n.Join(t.Context()))
		view := n.View()
		got, _ := view.Member(want.ID)
		assert.Equal(t, want, got)
		for _, v := range []any{got, *view} {
			for field, value := range reflect.ValueOf(v).Fields() {
				assert.False(t, value.IsZero(), "%T.%s is lost in a conversion, or missing from this test", v, field.Name)
			}
		}
	}, testkit.WithLookup(disthash.New()))
}
