package parentlink

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
)

// MaxSecret is the maximum length of a presented secret, in bytes.
const MaxSecret = 64

// NewSecret returns a new random secret.
func NewSecret() string { return rand.Text() }

// Digest returns the public digest of a secret.
func Digest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}
