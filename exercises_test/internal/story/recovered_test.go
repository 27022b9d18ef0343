package story

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestChild_Recovered(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		return
	}
	const (
		learner = "\n\tw/chapters/chapter2/00_bank/bank.go:37 +0x1"
		test    = "\n\tw/exercises_test/chapter2/00_bank/bank_test.go:41 +0x1"
	)
	Bubble(t, "The bank replies.", func(_ *testing.T, s *Story) {
		logger := s.Logger(errors.New("planned"))
		logger.Error("panicked", "panic", "the test's own", "stack", panicFrame+test+learner)
		logger.Error("panicked", "panic", "planned", "stack", panicFrame+learner)
		logger.Error("panicked", "panic", "by zero", "stack", panicFrame+learner+test)
		logger.Error("panicked", "panic", "a consequence", "stack", panicFrame+learner)
		s.Fatal(Failure{Happened: "There was no reply.", Lesson: "Call Respond."})
	})
}

func TestStory_ReportsFirstUnplannedPanicInsteadOfSymptom(t *testing.T) {
	got := child(t, "TestChild_Recovered")
	assert.Contains(t, got, "Your code panicked at bank.go:37: by zero.")
	assert.NotContains(t, got, "Call Respond.")
}

func TestLearnerHandler_DropsWhatOtherCodeLogs(t *testing.T) {
	var out strings.Builder
	logger := slog.New(learnerHandler{slog.NewTextHandler(&out, nil)}).With("actor", "ann")
	logger.Warn("the library's")
	logAsLearner(logger, "the learner's")
	assert.NotContains(t, out.String(), "the library's")
	assert.Contains(t, out.String(), "the learner's")
}

func logAsLearner(logger *slog.Logger, message string) {
//line /w/chapters/chapter4/00_sessions/sessions.go:1
	logger.Warn(message)
}
