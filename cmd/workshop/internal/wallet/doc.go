// Package wallet builds and runs the wallet lab, the scoreboard of exercises 4.15 to 4.17.
//
// The lab consists of two programs, so that the workshop command depends on neither Consul's client nor
// the learner's code. The auditor starts Consul, plays the scenarios and judges them. For each scenario it
// starts three members, which add faults to package chapters/chapter4/walletlab. Package wire has the
// messages between the two.
//
// Each program exits when its standard input is closed, so nothing outlives the workshop command; see package labproc.
//
// Start reading at result.go and lab.go, then auditor/scenario.go and auditor/ledger.go.
package wallet
