package main

import "testing"

func TestLabParts_Usage(t *testing.T) {
	l := workshop(t)
	l.run(2, "", "lab", "parts", "kinds", "-without", "lease", "-consul", "fake").Has("lab parts lease -consul fake -without lease")
	l.run(2, "", "lab", "parts", "balance").Has(`unknown part "balance"`, "wiring or wallet")
	l.run(0, "", "lab", "parts", "-h").Has("lab parts [PART...]", "-without")
}
