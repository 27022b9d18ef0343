// Package wallet defines the scenarios and the results of the wallet lab, the scoreboard of exercises 4.15 to 4.17.
//
// The director of package wholelab plays the scenarios and judges them. For each, it starts three processes of the program in
// member, which adds faults to package chapters/chapter4/walletlab. The parts lab plays the first three on its own members.
//
// Start reading at result.go, then scenarios.go and ledger.go in wholelab/director.
package wallet
