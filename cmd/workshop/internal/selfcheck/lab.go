package selfcheck

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/soak"
)

// verified is the Compose project used for verification. It is separate from the
// learner's own lab.
const verified = dockerlab.Project + "-verify"

// lab checks that a cluster built from the solutions survives every lab scenario.
func (p *Checker) lab(ctx context.Context) (f Result, err error) {
	l := dockerlab.Open(p.Course, verified, p.Logf)
	free, err := ports.Free(ctx, 1)
	if err != nil {
		return f, err
	}
	defer func() {
		describeFailure, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		err = errors.Join(err, l.Down(describeFailure))
	}()
	if err := l.Up(ctx, dockerlab.Options{Code: labproc.Solutions, Port: free[0]}); err != nil {
		return f, err
	}
	answered, begun, evicted := 0, 0, 0
	for _, s := range dockerlab.Scenarios() {
		if err := l.Play(ctx, s); err != nil {
			f.problem("%s: %v", s.Name, err)
		}
		c, err := l.Check(ctx)
		if err != nil {
			return f, err
		}
		answered, begun = answered+c.Facts.Total.Answered, begun+c.Facts.Begun
		evicted = c.Facts.Quiet.Evicted // counts from the start of the lab
		known := len(f.Problems)
		for _, finding := range c.Findings {
			retried := finding.Late && soak.RequestRetry(s.Name+": "+finding.Text)
			if !finding.OK && !retried {
				f.problem("%s: %s", s.Name, finding.Text)
			}
		}
		if len(f.Problems) > known {
			f.problem("%s", c.Timeline)
		}
	}
	if evicted == 0 {
		f.problem("no quiet user was evicted in any scenario")
	}
	f.Summary = fmt.Sprintf("no double activations or lost writes: %s, %d replies, %d activations, %d evictions",
		plural(len(dockerlab.Scenarios()), "scenario"), answered, begun, evicted)
	return f, nil
}
