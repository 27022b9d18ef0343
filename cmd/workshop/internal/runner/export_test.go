package runner

import (
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

func (rn *Runner) RecordAttempt(r *suite.Result, o suite.Options, intact bool, tested learner.Fingerprints) {
	rn.recordAttempt(r, o, intact, tested)
}
