// Package labs implements the lab command. It parses each lab's flags, builds the lab and prints its results. The labs themselves
// are the packages dockerlab, wholelab and scratch.
//
// Start reading at lab.go, which has the table of labs and what they share. The Docker lab is in docker.go, and the wallet lab in
// wallet.go, scoreboard.go and score.go. The parts lab is in parts.go, the lab of Whole cluster in whole.go, and that of From
// scratch in scratch.go.
package labs
