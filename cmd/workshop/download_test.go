package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestDownload_AFailureBlamesNoFile(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "<html>Sign in to use the Wi-Fi</html>")
	}))
	defer proxy.Close()
	t.Setenv("GOPROXY", proxy.URL)
	t.Setenv("GONOPROXY", "none")
	t.Setenv("GOMODCACHE", t.TempDir())

	l := workshop(t)
	sum := " h1:" + strings.Repeat("A", 43) + "=\n"
	fixture.Write(t, l.root, "go.mod", fixture.Read(t, l.root, "go.mod")+"\nrequire example.com/absent v1.0.0\n")
	fixture.Write(t, l.root, "go.sum", "example.com/absent v1.0.0"+sum+"example.com/absent v1.0.0/go.mod"+sum)
	fixture.Write(t, l.root, one, "package one\n\nimport _ \"example.com/absent\"\n")

	const notice, advice = "Downloading Go modules.", "network connection and the GOPROXY"
	l.run(1, "", "test", "one").Has(notice, "example.com/absent failed", advice).Excludes("git checkout", "compile")
	l.run(0, "", "start").Has(notice, "The download of example.com/absent failed").Excludes("failed to build")
	l.run(0, "r\nq\n", "watch", "one").Has("There is no verdict on One", "Enter")
}
