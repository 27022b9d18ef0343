package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestWatch_NamesFailingExercisesInOneLine(t *testing.T) {
	failing := []*course.Exercise{{ID: "1.3", Title: "Mailbox"}, {ID: "1.4"}, {ID: "2.0"}}
	assert.Equal(t, "Mailbox (1.3) no longer passes.", noLongerPass(failing[:1]))
	assert.Equal(t, "Mailbox (1.3) and 2 more no longer pass.", noLongerPass(failing))
}
