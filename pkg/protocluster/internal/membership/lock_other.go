//go:build !linux

package membership

import "errors"

func lockUntilExit(string) (string, error) { return "", errors.ErrUnsupported }
