package stablejson

import "testing"

// Whether protojson adds spaces depends on the binary, so MarshalProto's own test may meet none.
func TestRemoveSpaces(t *testing.T) {
	const text, want = `{"a b": ["\\", "\", ", "", 1], "c":{}}`, `{"a b":["\\","\", ","",1],"c":{}}`
	if got := string(removeSpaces([]byte(text))); got != want {
		t.Errorf("removeSpaces(%s) = %s, want %s", text, got, want)
	}
}
