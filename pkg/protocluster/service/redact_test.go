package service

import (
	"errors"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLogsAreRedacted(t *testing.T) {
	for text, want := range map[string]string{
		`get "https://admin:hunter2@consul:8501/v1"`: `get "https://admin:xxxxx@consul:8501/v1"`,
		"http://admin:hun/ter@2@consul":              "http://admin:xxxxx@consul",
		"http://consul/v1?token=hunter2&wait=1s":     "http://consul/v1?token=xxxxx&wait=1s",
		"host=db password='hunter 2' user=shop":      "host=db password=xxxxx user=shop",
		"http://127.0.0.1:8080/metrics":              "http://127.0.0.1:8080/metrics",
	} {
		assert.Equal(t, want, replaceAttr(nil, slog.String("url", text)).Value.String())
		assert.Equal(t, want, replaceAttr(nil, slog.Any("error", errors.New(text))).Value.String())
	}
}
