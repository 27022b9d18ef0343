package dockerlab

import (
	"fmt"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// eviction reports whether the members evict the quiet users. It goes by the majority of their returns, because a
// member also stops its activations when its lease lapses, which the client cannot tell from an eviction.
func eviction(code labproc.Code, e checker.Evictions) Finding {
	returned := e.Evicted + e.Kept
	if returned == 0 {
		text := fmt.Sprintf("no quiet user has come back yet; to count evictions, check again in %v", checker.Silence(e.Idle))
		return Finding{OK: true, Early: true, Text: text}
	}

	text := fmt.Sprintf("so far, %d of %s %s evicted after %v without a request",
		e.Evicted, count(returned, "quiet user", "quiet users"), were(e.Evicted), e.Idle)
	if e.Kept <= e.Evicted {
		return Finding{OK: true, Text: text}
	}

	text += fmt.Sprintf("\n%d stayed in memory, although the members kept running", e.Kept)
	if code == labproc.Mine {
		text += "\nto find out why, run \"go tool workshop test eviction\""
	}
	return Finding{Text: text}
}
