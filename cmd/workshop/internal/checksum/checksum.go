// Package checksum detects changes to an exercise's tests, so that a passing result can be
// trusted. It guards against accidents, not cheating.
//
// Its functions are safe for concurrent use.
package checksum

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/atomicfile"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Name is the checksum file in a test directory. It lists the SHA-256 hash and name of
// each Go file there, except the cost metrics file.
const Name = "tests.sum"

// Write records the checksums of e's current tests.
func Write(e *course.Exercise) error {
	text, err := sums(e)
	if err != nil {
		return err
	}
	return atomicfile.Write(e.Path(e.TestDir(), Name), text)
}

// Changes describes each difference between e's tests and their recorded checksums.
func Changes(e *course.Exercise) ([]string, error) {
	if e.Judged {
		return nil, nil
	}
	recorded, err := os.ReadFile(e.Path(e.TestDir(), Name))
	if errors.Is(err, os.ErrNotExist) {
		return []string{Name + " was deleted"}, nil
	}
	if err != nil {
		return nil, err
	}
	now, err := sums(e)
	if err != nil {
		return nil, err
	}
	want, got := parse(recorded), parse(now)
	var changes []string
	for _, line := range want.names {
		switch sum, there := got.sums[line]; {
		case !there:
			changes = append(changes, line+" was deleted")
		case sum != want.sums[line]:
			changes = append(changes, line+" was edited")
		}
	}
	for _, name := range got.names {
		if _, known := want.sums[name]; !known {
			changes = append(changes, name+" was added")
		}
	}
	return changes, nil
}

func sums(e *course.Exercise) ([]byte, error) {
	names, err := e.GoFiles(e.TestDir())
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	for _, name := range names {
		if name == course.PriceFile {
			continue
		}
		text, err := os.ReadFile(e.Path(e.TestDir(), name))
		if err != nil {
			return nil, err
		}
		fmt.Fprintf(&b, "%s  %s\n", Hash(text), name)
	}
	return b.Bytes(), nil
}

// Hash returns the SHA-256 hash of text, treating CRLF as LF.
func Hash(text []byte) string {
	sum := sha256.Sum256(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")))
	return hex.EncodeToString(sum[:])
}

type list struct {
	names []string
	sums  map[string]string
}

func parse(text []byte) list {
	l := list{sums: make(map[string]string)}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for lines.Scan() {
		if sum, name, ok := strings.Cut(strings.TrimSpace(lines.Text()), "  "); ok {
			l.names = append(l.names, name)
			l.sums[name] = sum
		}
	}
	return l
}
