//go:build integration

package main

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/internal/release"
	"github.com/protocluster/workshop/internal/ports"
)

// Messages cross between the releases in both directions. The kinds then swap releases, so that each
// loads the state, matches the digests and replays the replies that the other has stored.
func TestService_MixedVersionsAgreeOnValues(t *testing.T) {
	programs := [2]string{buildService(t, release.Latest(t, checkout), "notes"), buildService(t, checkout, "notes")}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	b := &bank{t: t, store: filepath.Join(t.TempDir(), "notes.db"), ports: ports.Reserve(t, 2)}
	kinds := [2]string{"east", "west"}
	for round := range 2 {
		for i, kind := range kinds {
			b.place(ctx, i, kind, programs[(i+round)%2])
		}
		for i, kind := range kinds {
			for _, caller := range []int{1 - i, i} {
				send := func(request, key string) string {
					return b.transfer(ctx, t, caller, fmt.Sprintf("to=%s&request=%s&key=%s", kind, request, key))
				}
				where := fmt.Sprintf("round %d, from member %d to %s", round, caller, kind)
				assert.Equal(t, "{<é\ufffd 20 ::1 1}", send("keep", "a"), where)
				assert.Equal(t, "{caf\xc3 0 invalid IP 2}", send("echo-cut", "b"), where)
				assert.Equal(t, "{map[1.5:2]}", send("levels", "c"), where)
				assert.Equal(t, `{"a":1}`, send("raw", "d"), where)
				assert.Equal(t, "key reused", send("echo-cut", "a"), where)
				assert.Contains(t, send("keep-cut", ""), "not valid UTF-8", where)
				assert.Equal(t, "{{<é\ufffd 20 ::1 0} 4}", send("read", ""), where)
			}
		}
	}
}
