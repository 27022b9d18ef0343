package parts

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A gate that looks a member up with View.Member would take it for failed if the view weren't sorted.
func TestViewOf_FindsEveryMember(t *testing.T) {
	answer := View{Epoch: 1, Members: map[string][]string{}}
	for i := range 20 {
		answer.Members[fmt.Sprint("n", i)] = nil
	}

	view := viewOf(answer)
	for address := range answer.Members {
		_, found := view.Member(address)
		assert.True(t, found, address)
	}
}
