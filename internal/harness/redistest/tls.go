package redistest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"
)

// certificate is a self-signed certificate.
type certificate struct {
	pem   []byte // the certificate and its key
	roots *x509.CertPool
}

// sharedCertificate is used by all servers of this process, so that they trust each other.
var sharedCertificate = sync.OnceValue(func() certificate {
	cert, err := newCertificate("127.0.0.1")
	if err != nil {
		panic(err) // it depends on nothing but the random number generator
	}
	return cert
})

func newCertificate(hosts ...string) (certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return certificate{}, err
	}
	keyDER, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return certificate{}, err
	}
	template := &x509.Certificate{
		NotBefore: time.Now().Add(-time.Hour),
		NotAfter:  time.Now().Add(24 * time.Hour),
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	certDER, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		return certificate{}, err
	}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: keyDER})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certPEM)
	return certificate{pem: append(certPEM, keyPEM...), roots: roots}, nil
}

// TLSConfig returns a client's configuration for the servers that c starts, or nil without TLS.
func (c Config) TLSConfig() *tls.Config {
	if !c.TLS {
		return nil
	}
	return &tls.Config{
		RootCAs:          sharedCertificate().roots,
		CurvePreferences: []tls.CurveID{tls.X25519}, // the cheapest handshake
	}
}

// ReplaceCertificate gives a TLS server a certificate of its own for hosts, and adds it to roots.
// Clients from [Server.Client] and the other servers do not trust it, so call this last.
func (s *Server) ReplaceCertificate(roots *x509.CertPool, hosts ...string) {
	s.t.Helper()
	cert, err := newCertificate(hosts...)
	if err != nil {
		s.t.Fatalf("redistest: %v", err)
	}
	file := filepath.Join(s.dir, "own.pem")
	if err := os.WriteFile(file, cert.pem, 0o600); err != nil {
		s.t.Fatalf("redistest: %v", err)
	}
	s.do("CONFIG", "SET", "tls-cert-file", file, "tls-key-file", file)
	roots.AppendCertsFromPEM(cert.pem)
}

// portArgs returns the arguments that make the server listen on its port, with or without TLS.
func (s *Server) portArgs() ([]string, error) {
	port := strconv.Itoa(s.port)
	if !s.config.TLS {
		return []string{"--port", port}, nil
	}
	file := filepath.Join(s.dir, "tls.pem")
	args := []string{
		"--port", "0", "--tls-port", port,
		"--tls-cert-file", file, "--tls-key-file", file, "--tls-ca-cert-file", file,
		"--tls-auth-clients", "no", "--tls-replication", "yes", "--tls-cluster", "yes",
	}
	return args, os.WriteFile(file, sharedCertificate().pem, 0o600)
}
