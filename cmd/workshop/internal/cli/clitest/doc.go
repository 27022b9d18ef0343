// Package clitest gives the tests of a command their [cli.App].
package clitest
