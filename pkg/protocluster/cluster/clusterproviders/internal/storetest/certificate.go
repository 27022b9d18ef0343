package storetest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"os"
	"testing"
	"time"
)

// A Certificate is its own authority, and is valid for a client and for a server.
type Certificate struct {
	PEM, Key string
	Pair     tls.Certificate
}

// NewCertificate returns a certificate for a host name, with a new key.
func NewCertificate(t testing.TB, host string) Certificate {
	t.Helper()
	public, private, generateErr := ed25519.GenerateKey(nil)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: rand.Text()}, DNSNames: []string{host},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, createErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	if err := errors.Join(generateErr, createErr, keyErr); err != nil {
		t.Fatal(err)
	}

	return Certificate{
		PEM:  string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		Key:  string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
		Pair: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private},
	}
}

// Demanding returns the configuration of a server that presents c, and accepts only the given client.
func (c Certificate) Demanding(client Certificate) *tls.Config {
	clients := x509.NewCertPool()
	clients.AppendCertsFromPEM([]byte(client.PEM))
	return &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{c.Pair},
		ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients,
	}
}

// TLSFiles names the files of a store's TLS settings.
type TLSFiles struct{ CA, Certificate, Key string }

// TestRenewal checks that a store follows its TLS files. It must run in a synctest bubble. The function restart replaces the
// server at host with one that has the given configuration. The function read reads the store, which it opens on its first call.
func TestRenewal(t *testing.T, files TLSFiles, host string, restart func(*tls.Config), read func() error) {
	t.Helper()
	server, client := NewCertificate(t, host), NewCertificate(t, "member")
	nextServer, nextClient := NewCertificate(t, host), NewCertificate(t, "member")
	stranger := NewCertificate(t, "other."+host)
	steps := []struct {
		name           string
		ca, cert, key  string
		server, client Certificate
		want           bool
	}{
		{"the first files", server.PEM, client.PEM, client.Key, server, client, true},
		{"an empty pair", server.PEM, "", "", server, client, true},
		{"half of a new pair", server.PEM, nextClient.PEM, client.Key, server, client, true},
		{"a new pair", server.PEM, nextClient.PEM, nextClient.Key, server, nextClient, true},
		{"an empty CA file", "", nextClient.PEM, nextClient.Key, server, nextClient, true},
		{"half of a CA file", nextServer.PEM[:100], nextClient.PEM, nextClient.Key, server, nextClient, true},
		{"a new CA", nextServer.PEM, nextClient.PEM, nextClient.Key, nextServer, nextClient, true},
		{"a server of the removed CA", nextServer.PEM, nextClient.PEM, nextClient.Key, server, nextClient, false},
		{"a trusted server with another name", stranger.PEM, nextClient.PEM, nextClient.Key, stranger, nextClient, false},
		{"the first files again", server.PEM, client.PEM, client.Key, server, client, true},
	}
	for i, step := range steps {
		modified := time.Unix(int64(i+1), 0) // the steps are too quick for the file system's clock
		for name, text := range map[string]string{files.CA: step.ca, files.Certificate: step.cert, files.Key: step.key} {
			if err := errors.Join(os.WriteFile(name, []byte(text), 0o600), os.Chtimes(name, modified, modified)); err != nil {
				t.Fatal(err)
			}
		}
		restart(step.server.Demanding(step.client))

		if err := read(); (err == nil) != step.want {
			t.Errorf("with %s, Read = %v, want success: %t", step.name, err, step.want)
		}
	}
}
