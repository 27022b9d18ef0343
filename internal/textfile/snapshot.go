package textfile

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// directoryInterval limits how often a directory is read, because it may have hundreds of files.
const directoryInterval = time.Second

// A snapshot holds the text of a PEM file, or of all the files below a directory.
type snapshot struct {
	root    string
	texts   map[string][]byte // by the files' names
	err     error             // why some are missing
	expires time.Time         // when to read a directory again; zero for a file, or after a failure
}

func readSnapshot(root string) snapshot {
	s := snapshot{root: root, texts: map[string][]byte{}}
	if info, err := os.Stat(root); err != nil || !info.IsDir() {
		s.err = s.add(root)
		return s
	}

	s.err = filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if info, _ := os.Stat(name); err != nil || info == nil || info.IsDir() { // Stat follows a symbolic link
			return err
		}
		return s.add(name)
	})
	if s.err == nil && len(s.texts) > 0 {
		s.expires = time.Now().Add(directoryInterval)
	}
	return s
}

func (s snapshot) add(name string) error {
	text, err := PEM(name)
	if err == nil {
		s.texts[name] = text
	}
	return err
}

func (s snapshot) equal(other snapshot) bool {
	return maps.EqualFunc(s.texts, other.texts, bytes.Equal) && (s.err == nil) == (other.err == nil)
}

// text concatenates the files in the order of their names.
func (s snapshot) text() []byte {
	var all []byte
	for _, name := range slices.Sorted(maps.Keys(s.texts)) {
		all = append(all, s.texts[name]...)
	}
	return all
}

// checkReplaces returns an error if old is evidently still being overwritten. A parser can miss that, because
// encoding/pem ignores a last block that is cut short, and an empty directory is no error.
func (s snapshot) checkReplaces(old snapshot) error {
	if old.texts == nil { // there is nothing to fall back on
		return nil
	}
	if len(s.text()) == 0 && len(old.text()) > 0 {
		return fmt.Errorf("%s is empty", s.root)
	}
	for name, text := range s.texts {
		hasChanged := !bytes.Equal(text, old.texts[name])
		if hasChanged && (len(text) == 0 || endsInABlock(text)) {
			return fmt.Errorf("%s is incomplete", name)
		}
	}
	return nil
}

// endsInABlock reports whether the last PEM block in text has begun, but not ended.
func endsInABlock(text []byte) bool {
	last := text[max(0, bytes.LastIndex(text, []byte("-----BEGIN"))):]
	block, _ := pem.Decode(last)
	return block == nil && bytes.HasPrefix(last, []byte("-----BEGIN"))
}
