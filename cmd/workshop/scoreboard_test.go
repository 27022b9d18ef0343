package main

import "testing"

func TestWalletOptions_Usage(t *testing.T) {
	l := workshop(t)
	l.run(2, "", "lab", "-keep", "wallet").Has(`go after "lab wallet"`)
	l.run(2, "", "lab", "-code", "mine", "wallet").Has(`go after "lab wallet"`)
	l.run(0, "", "lab", "wallet", "-h").Has("lab wallet [SCENARIO...]", "-keep")
}
