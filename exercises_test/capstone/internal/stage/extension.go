package stage

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// An Extension is code that runs beside the learner's box office. This package doesn't import one,
// so that a mistake in an optional stage can't break the others.
type Extension struct {
	Kinds    func(theater.Env) []cluster.Kind
	Messages func() []any
}

func (x Extension) code() code {
	base := learnersCode()
	return code{
		kinds:    func(env theater.Env) []cluster.Kind { return slices.Concat(base.kinds(env), x.Kinds(env)) },
		messages: func() []any { return slices.Concat(base.messages(), x.Messages()) },
	}
}

// Run is like the function [Run], for a box office with the extension.
func (x Extension) Run(t *testing.T, claim string, f func(ctx context.Context, o *Office)) {
	t.Helper()
	story.Bubble(t, claim, func(t *testing.T, s *story.Story) { newOffice(t, s, x.code(), 10*time.Minute).run(f) })
}

// Seeds is like [Extension.Run], but calls f once for each seed from 1 to n.
func (x Extension) Seeds(t *testing.T, n int, claim string, f func(ctx context.Context, o *Office, r *rand.Rand)) {
	t.Helper()
	story.Seeds(t, n, claim, func(t *testing.T, s *story.Story, r *rand.Rand) {
		newOffice(t, s, x.code(), 10*time.Minute).run(func(ctx context.Context, o *Office) { f(ctx, o, r) })
	})
}
