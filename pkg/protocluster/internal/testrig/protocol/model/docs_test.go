package model_test

import (
	"os"
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/protocol/model"
)

// The protocol page must map every mutation to the rule that it disables.
func TestMutations_AreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../../../../docs/protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	for m := range model.Mutations() {
		if !strings.Contains(string(page), "`"+m.String()+"`") {
			t.Errorf("docs/protocol.md does not mention mutation %s", m)
		}
	}
}
