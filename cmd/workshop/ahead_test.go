package main

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestPrecompiler_ResumesWhereItWasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rn := &runner{detector: func() bool { return true }}
		builds := rn.buildsOf([]*course.Exercise{{ID: "1.1"}, {ID: "1.2"}})
		var ended []testBuild
		slow := builds[1]
		p := precompiler{compile: func(ctx context.Context, b testBuild) error {
			if b == slow {
				<-ctx.Done()
			}
			ended = append(ended, b)
			return errors.New("the build failed")
		}}
		for _, want := range [][]testBuild{builds[:2], builds[1:], nil} {
			stop := p.start(t.Context(), builds)
			synctest.Wait()
			stop()
			assert.Equal(t, want, ended)
			ended, slow = nil, testBuild{}
		}
	})
}
