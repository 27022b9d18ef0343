package main

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

func TestWatch_NamesFailingExercisesInOneLine(t *testing.T) {
	failing := []*course.Exercise{{ID: "1.1"}, {ID: "1.3"}, {ID: "1.4"}, {ID: "2.0"}, {ID: "3.4"}}
	assert.Equal(t, "1.1 and 1.3 no longer pass.", noLongerPass(failing[:2]))
	assert.Equal(t, "1.1, 1.3, 1.4 and 2 more no longer pass.", noLongerPass(failing))
}
