package course

import "strings"

// HasUntrackedLab reports whether e is a lab without a [LabStep]. Its tests pass as soon as the exercises before it do.
func (e *Exercise) HasUntrackedLab() bool { return e.Level == Lab && e.Lab == nil }

// NeedsDocker reports whether e's lab is "lab up", which starts containers.
func (e *Exercise) NeedsDocker() bool {
	return e.Lab != nil && strings.HasPrefix(e.Lab.Command+" ", "up ")
}
