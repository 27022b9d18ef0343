//go:build !chapter4

package main

import (
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func learnersLookup() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	return nil, nil, errors.New("member: -lookup chapter4 uses your workshop code, which is not in this binary; " +
		"rebuild it with go build -tags=chapter4 ./cmd/member")
}
