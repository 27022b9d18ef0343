package main

import (
	"strings"
	"testing"
)

func TestListen_ReplacesBusyPort(t *testing.T) {
	busy, err := listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	other, err := listen(t.Context(), busy.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if got := other.Addr().String(); got == busy.Addr().String() || !strings.HasPrefix(got, "127.0.0.1:") {
		t.Errorf("listen(%s) chose %s, want another port on that host", busy.Addr(), got)
	}
}

func TestListen_RejectsBadAddress(t *testing.T) {
	for _, address := range []string{"3998", "127.0.0.1:99999", "not loopback:0"} {
		if _, err := listen(t.Context(), address); err == nil || !strings.Contains(err.Error(), "such as 127.0.0.1:3998") {
			t.Errorf("listen(%q) = %v, want an error with an example", address, err)
		}
	}
}

func TestHostName(t *testing.T) {
	for text, want := range map[string]string{
		"ide.example": "ide.example", "ide.example:8443": "ide.example", "https://ide.example/proxy/3998/": "ide.example",
		"": "", "*": "", "a.example,b.example": "",
	} {
		if got, err := hostName(text); got != want || (err != nil) != (want == "") {
			t.Errorf("hostName(%q) = %q, %v, want %q", text, got, err, want)
		}
	}
}
