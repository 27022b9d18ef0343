package main

import (
	"fmt"
	"io"
	"regexp"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/internal/wholewire"
)

var (
	// wholePlace and partsPlace match a place in the member of each lab, in a stack trace.
	wholePlace = regexp.MustCompile(`chapters/chapter4/19_whole/[\w.-]+\.go:\d+`)
	partsPlace = regexp.MustCompile(`chapters/chapter4/(\d\d_\w+|parts)/[^/]+\.go:\d+`)
)

// A member is one process of wholenode.
type member = labproc.Member[wholewire.Event]

// advancePause begins the next step of the named member's pause, as package wholewire describes.
func (c *cluster) advancePause(name string) {
	_, _ = io.WriteString(c.live[name].Input, "\n") // the next poll finds a process that has ended
}

// recordEnd records why the named member's process has ended.
func (c *cluster) recordEnd(name string, end labproc.End) {
	r := &c.record
	switch end.Cause {
	case labproc.Crashed, labproc.Hung:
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
