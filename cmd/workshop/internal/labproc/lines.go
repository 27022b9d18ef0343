package labproc

import "bytes"

// maxLine is longer than any event of a member.
const maxLine = 64 << 10

// A lineWriter passes each complete line to deliver. A line of more than maxLine bytes may lose its beginning.
type lineWriter struct {
	deliver func(line string)
	partial []byte // the end of the line that is being written
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		w.partial = append(w.partial[max(0, len(w.partial)-maxLine):], line...)
		if bytes.HasSuffix(line, []byte("\n")) {
			w.deliver(string(w.partial))
			w.partial = nil
		}
	}
	return len(p), nil
}
