package roster

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/watchable"
)

func TestNext(t *testing.T) {
	r := New(false, watchable.New(new(View)), func(v *View) any { return v.Epoch }, nil)
	self, restarted := Member{ID: "b", Address: "b:1"}, Member{ID: "a2", Address: "a:1"}
	r.SetSelf(self)
	report := []Member{self, {ID: "a1", Address: "a:1"}, restarted, {ID: "old b", Address: "b:1"}, {ID: "c", Status: Down}}
	r.Views.Store(r.Next(report))
	assert.Equal(t, &View{Epoch: 1, Members: []Member{restarted, self}, Public: uint64(1)}, r.View())
	assert.Same(t, r.View(), r.Next(report), "an unchanged report")
}

func TestBecome_LeavingIsFinal(t *testing.T) {
	r := New(false, nil, nil, nil)
	r.Become(Leaving)
	r.Become(Up)
	assert.Equal(t, Leaving, r.Self().Status)
}
