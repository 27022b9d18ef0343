package guide

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

func TestPlace_KeepsWholeObjective(t *testing.T) {
	const objective = "One thing at a time, in order."
	title, last := strings.Repeat(" ", 17), strings.Repeat(" ", 45)
	for _, row := range []struct {
		width         int
		beside, below string
	}{
		{0, objective, ""},
		{76, objective, ""},
		{74, "One thing at a time, in", last + "order.\n"},
		{65, "One thing at a", last + "time, in order.\n"},
		{64, "", title + objective + "\n"},
		{40, "", title + "One thing at a time,\n" + title + "in order.\n"},
	} {
		beside, below := placeObjective(&terminal.Terminal{Width: row.width}, objective)
		assert.Equal(t, [2]string{row.beside, row.below}, [2]string{beside, below}, "with %d columns", row.width)
	}
}
