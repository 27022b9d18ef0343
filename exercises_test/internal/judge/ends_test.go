package judge

import (
	"bytes"
	"fmt"
	"testing"
)

func TestEnds_DropsTheMiddle(t *testing.T) {
	var out ends
	fmt.Fprint(&out, "first")
	for range 1000 {
		fmt.Fprintf(&out, "%10000s", "")
	}
	fmt.Fprint(&out, "last")
	if words := fmt.Sprintf("%s", bytes.Fields(out.kept)); words != "[first last]" || len(out.kept) > 3*endSize {
		t.Errorf("kept %s in %d bytes, want both words in at most %d", words, len(out.kept), 3*endSize)
	}
}
