package textfile

import (
	"io/fs"
	"os"
	"sync"
)

// pipes holds what has been read from pipes, by their names. A pipe yields its contents only once, to whichever part of the process
// reads it first. After that, it is empty or blocks.
var pipes sync.Map //nolint:gochecknoglobals // a pipe belongs to the whole process

type pipe struct {
	info fs.FileInfo
	read func() ([]byte, error) // reads only once
}

// readFile is like [os.ReadFile], but repeats the contents of a pipe that it has read before. The caller must not modify the result.
func readFile(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		return os.ReadFile(name)
	}

	fresh := &pipe{info, sync.OnceValues(func() ([]byte, error) { return os.ReadFile(name) })}
	known, _ := pipes.LoadOrStore(name, fresh)
	if p := known.(*pipe); os.SameFile(p.info, info) {
		return p.read()
	}
	pipes.CompareAndDelete(name, known) // a name such as /dev/fd/63 has been reused
	return readFile(name)
}
