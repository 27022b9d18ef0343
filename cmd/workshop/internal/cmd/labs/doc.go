// Package labs implements the lab command. It parses each lab's flags, builds the lab and prints its results. The labs themselves
// are the packages dockerlab, wallet, wholelab and scratch.
//
// Start reading at [Run] in lab.go, which chooses a lab and also holds the commands of the Docker lab. The wallet lab is in
// wallet.go, scoreboard.go and score.go. The parts lab is in parts.go, the lab of Whole cluster in whole.go, and that of From
// scratch in scratch.go.
package labs
