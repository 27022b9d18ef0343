package dockerlab

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

func TestEvaluate_CreditsTheCodeThatRan(t *testing.T) {
	for code, want := range map[labproc.Code]string{
		labproc.Library:   "None of your code ran",
		labproc.Solutions: "From the chapter 4 reference solutions:",
		labproc.Mine:      "From your chapter 4 code and its stand-ins:",
	} {
		assert.Contains(t, evaluate(code, new(checker.Report), nil, "").Credit, want)
	}
}

func TestCredit_ShowsNoExerciseNumbers(t *testing.T) {
	assert.NotRegexp(t, `\d\.\d`, creditOf(labproc.Mine))
}

func TestCredit_LeadsToTheLabThatNeedsTheGate(t *testing.T) {
	assert.Contains(t, creditOf(labproc.Mine), "gate only adds a wait")
	assert.Contains(t, creditOf(labproc.Mine), "\n  go tool workshop lab parts")
	assert.NotContains(t, creditOf(labproc.Mine), "Wallet", "not every route has reached Wallet")
}
