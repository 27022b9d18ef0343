package storetest

import (
	"io"
	"net/http"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

// ServeProxyError answers every request to the given address with status and a page of HTML, as a proxy does,
// until the test ends. It speaks HTTP/1 and HTTP/2, without TLS.
func ServeProxyError(t testing.TB, network remote.Network, address string, status int) {
	t.Helper()
	listener, err := network.Listen(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Protocols: new(http.Protocols), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Content-Type", "text/html")
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<html>"+http.StatusText(status)+"</html>")
	})}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // it always returns an error
	}()
	t.Cleanup(func() {
		_ = server.Close()
		<-done
	})
}
