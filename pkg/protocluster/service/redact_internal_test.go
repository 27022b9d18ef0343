package service

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRedact(t *testing.T) {
	for text, want := range map[string]string{
		"GET http://bank:8080/users/ada@example.com: 404": "GET http://bank:8080/users/ada@example.com: 404",
		"http://bank:8080/?next=https://ada:secret@host":  "http://bank:8080/?next=https://ada:xxxxx@host",
		"open postgres://shop:12/3@4@db/shop":             "open postgres://shop:xxxxx@db/shop",
		"http://ada:secret@consul:8500?token=abc":         "http://ada:xxxxx@consul:8500?token=xxxxx",
	} {
		assert.Equal(t, want, redact(text))
	}
}
