package runner

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/report"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

func (rn *Runner) RecordAttempt(v *report.Verdict, o suite.Options, tested learner.Fingerprints) {
	rn.recordAttempt(v, o, tested)
}
