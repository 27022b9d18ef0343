package labs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestCurrentLab(t *testing.T) {
	c := tooltest.Course(t)
	for _, tt := range []struct {
		name, agenda, tested string
		passed               bool
		want                 string
	}{
		{name: "a newcomer", want: "parts"},
		{name: "a part", tested: "4.4", want: "parts"},
		{name: "on Wallet", tested: "4.16", want: "parts"},
		{name: "on Wallet, without Wiring", agenda: "4.14 4.16", tested: "4.16", want: "wallet"},
		{name: "after Adversary", agenda: "4.14 4.16", tested: "4.14", passed: true, want: "wallet"},
		{name: "on Adversary, without Wallet", agenda: "4.14 4.15", tested: "4.14", want: "parts"},
		{name: "after Wiring", tested: "4.20", passed: true, want: "parts"},
		{name: "on the Docker lab", tested: "4.11", passed: true, want: "up -code mine"},
		{name: "on Whole cluster", tested: "4.19", want: "whole"},
		{name: "on From scratch", tested: "4.18", want: "scratch"},
	} {
		p := progress.Progress{Tested: tt.tested, Agenda: agenda.Agenda{IDs: strings.Fields(tt.agenda)}}
		states := learner.States{}
		if e, err := c.Exercise(tt.tested); err == nil && tt.passed {
			p.Exercises, states[e] = map[string]progress.Record{e.ID: {Passed: "fingerprint"}}, learner.Passed
		}
		assert.Equal(t, tt.want, currentLab(learner.NewPosition(c, p, states)), tt.name)
	}
}
