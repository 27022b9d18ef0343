package certificates_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
)

func Example() {
	dir, err := writeDemoFiles()
	defer os.RemoveAll(dir)
	if err != nil {
		fmt.Println(err)
		return
	}

	tlsConfig, err := certificates.Files{
		Certificate: filepath.Join(dir, "cert.pem"),
		Key:         filepath.Join(dir, "key.pem"),
		Authorities: filepath.Join(dir, "ca.pem"),
	}.Load()
	if err != nil {
		fmt.Println(err)
		return
	}
	config := remote.Configure("localhost", 8080, remote.WithTLS(tlsConfig))
	fmt.Println(config.Validate())
	// Output: <nil>
}

// writeDemoFiles writes a self-signed certificate to a temporary directory. In production,
// the files come from your CA.
func writeDemoFiles() (dir string, err error) {
	if dir, err = os.MkdirTemp("", "certificates"); err != nil {
		return "", err
	}
	public, private, keyErr := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: time.Now().Add(time.Hour)}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, marshalErr := x509.MarshalPKCS8PrivateKey(private)
	write := func(name, kind string, der []byte) error {
		return os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
	}
	return dir, errors.Join(keyErr, certErr, marshalErr,
		write("cert.pem", "CERTIFICATE", cert), write("ca.pem", "CERTIFICATE", cert), write("key.pem", "PRIVATE KEY", key))
}
