package command

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
)

// maxEntries is the number of entries that the inspector shows of each map in a large state.
const maxEntries = 50

// abridge replaces the entries of each JSON object after the first maxEntries with their count. It returns invalid JSON unchanged.
func abridge(data []byte) []byte {
	var out bytes.Buffer
	from, to := jsontext.NewDecoder(bytes.NewReader(data)), jsontext.NewEncoder(&out)
	for {
		if kind, tokens := from.StackIndex(from.StackDepth()); kind == '{' && tokens == 2*maxEntries && from.PeekKind() != '}' {
			count := display.Number(skipEntries(from), "more entry", "more entries")
			if errors.Join(to.WriteToken(jsontext.String("…")), to.WriteToken(jsontext.String(count))) != nil {
				return data
			}
		}
		token, err := from.ReadToken()
		if errors.Is(err, io.EOF) {
			return bytes.TrimSpace(out.Bytes())
		}
		if err != nil || to.WriteToken(token) != nil {
			return data
		}
	}
}

// skipEntries skips and counts the remaining entries of an object. After an error, the next read fails too.
func skipEntries(d *jsontext.Decoder) (n int) {
	for d.PeekKind() == '"' && errors.Join(d.SkipValue(), d.SkipValue()) == nil {
		n++
	}
	return n
}
