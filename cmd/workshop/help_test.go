package main

import "testing"

func TestHelp_LabScratchHasItsOwnHeading(t *testing.T) {
	workshop(t).run(0, "", "lab", "scratch", "-h").Has("go tool workshop lab scratch [SCENARIO...]", "-program").Excludes("wallet|")
}

func TestHelp_LabWholeHasItsOwnHeading(t *testing.T) {
	workshop(t).run(0, "", "lab", "whole", "-h").Has("go tool workshop lab whole\n", "-consul").Excludes("wallet|")
}
