package lab

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/internal/checker"
)

func TestEvaluate_CreditsTheCodeThatRan(t *testing.T) {
	for code, want := range map[Code]string{
		Library:   "None of your code ran",
		Solutions: "From the chapter 4 reference solutions:",
		Mine:      "From your chapter 4 code and its stand-ins:",
	} {
		assert.Contains(t, evaluate(code, new(checker.Report), nil, "").Credit, want)
	}
}

func TestCredit_ShowsNoExerciseNumbers(t *testing.T) {
	assert.NotRegexp(t, `\d\.\d`, Mine.credit())
}

func TestCredit_LeadsToTheLabThatNeedsTheGate(t *testing.T) {
	assert.Contains(t, Mine.credit(), "gate only adds a wait")
	assert.Contains(t, Mine.credit(), "\n  go tool workshop lab parts")
	assert.NotContains(t, Mine.credit(), "Wallet", "not every route has reached Wallet")
}
