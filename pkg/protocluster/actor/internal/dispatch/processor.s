//go:build !purego

// This file allows processor.go to declare functions without bodies.
