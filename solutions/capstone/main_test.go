package main

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/internal/testenv"
)

func TestMain(m *testing.M) {
	if os.Getenv("RUN_BOX_OFFICE") != "" {
		main()
		return
	}
	testenv.ForgetServers()
	m.Run()
}

func TestBoxOffice_KeepsBookingAfterKillAndHidesSteps(t *testing.T) {
	dir := t.TempDir()
	for _, want := range []string{`"HELD"`, "seat 7 is taken"} {
		cmd := exec.Command(os.Args[0], "-api", "127.0.0.1:0")
		cmd.Dir = dir
		cmd.Env = append(cmd.Environ(), "RUN_BOX_OFFICE=1")
		program := processtest.Start(t, cmd)
		url := program.Expect(t.Context(), `(?s)(http://[\d.:]+/).*"up"`)[1]
		expect(t, http.MethodGet, url, "<title>Box office")
		expect(t, http.MethodGet, url+"tickets?customer=ann", `"tickets":[]`)
		expect(t, http.MethodPost, url+"boxoffice.Show/Book", want)
		for _, step := range []string{"Show/Settle", "ShowSteps/Settle", "Wallet/Pay", "WalletSteps/Pay"} {
			expectNotServed(t, url+"boxoffice."+step)
		}
		program.Kill()
	}
}

func expect(t *testing.T, method, url, want string) {
	t.Helper()
	request, _ := http.NewRequest(method, url, strings.NewReader(`{"customer": "ann", "seat": 7}`))
	request.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {"hamlet"}, "Connect-Timeout-Ms": {"60000"}}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); !strings.Contains(string(body), want) {
		t.Errorf("%s %s = %.200s, %v; want %s", method, url, body, err, want)
	}
}

func expectNotServed(t *testing.T, url string) {
	t.Helper()
	request, _ := http.NewRequest(http.MethodPost, url, strings.NewReader(`{"seat": 7}`))
	request.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {"hamlet"}}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusNotFound {
		t.Errorf("POST %s = %s, want 404", url, response.Status)
	}
}
