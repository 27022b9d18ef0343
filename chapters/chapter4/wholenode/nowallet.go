//go:build !parts

package main

import (
	"errors"

	"github.com/protocluster/workshop/internal/labmember"
)

// openWallet fails, because Whole cluster's member must compile whatever your Wallet looks like.
func openWallet(*labmember.Process, string, string) (walletHost, error) {
	return nil, errors.New(`-scene needs the member of the parts lab; run "go tool workshop lab parts" instead`)
}
