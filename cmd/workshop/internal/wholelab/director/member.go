package main

import (
	"encoding/json"
	"fmt"
	"regexp"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

var (
	// These match a place in the learner's code, in a stack trace. The last is for the wallet lab, and captures the exercise's number.
	wholePlace    = regexp.MustCompile(`chapters/chapter4/19_whole/[\w.-]+\.go:\d+`)
	partsPlace    = regexp.MustCompile(`chapters/chapter4/(\d\d_\w+|parts)/[^/]+\.go:\d+`)
	exercisePlace = regexp.MustCompile(`chapters/chapter4/0?(\d+)_\w+/[^/]+\.go:\d+`)
)

// A member is one process of wholenode, or of the wallet lab's member.
type member = labproc.Member[wholewire.Event]

// encode returns the value of a member's flag -scene.
func encode(setup wholewire.Setup) string {
	text, _ := json.Marshal(setup) //nolint:errchkjson // it has only strings and numbers
	return string(text)
}

// recordEnd records why the named member's process has ended.
func (c *cluster) recordEnd(name string, end labproc.End) {
	r := &c.record
	switch end.Cause {
	case labproc.Crashed:
		r.Crash, r.Place = end.DescribeCrash(name), end.Place
	case labproc.FailedOutside:
		r.Trouble = fmt.Sprintf("%s crashed outside your code with %.200q.", name, end.Report)
		r.Brief = name + " crashed outside your code"
	case labproc.Exited, labproc.Signaled:
		r.Exited = end.Cause == labproc.Exited
		r.Trouble = fmt.Sprintf("%s ended early (%s). Its last output was %.200q.", name, end.Status, end.LastLine)
		r.Brief = name + " was ended from outside your code"
	}
}
