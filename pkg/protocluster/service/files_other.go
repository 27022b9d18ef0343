//go:build !unix

package service

import "math"

func openFileLimit() int64 { return math.MaxInt32 }
