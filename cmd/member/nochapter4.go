//go:build !chapter4

package main

import (
	"errors"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func learnersLookup(time.Duration) (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	return nil, nil, errors.New("member: -lookup chapter4 uses your workshop code, which is not in this binary; " +
		"rebuild it with go build -tags=chapter4 ./cmd/member")
}
