// Package certs reads certificates, keys and authorities for TLS, and says in words what is wrong
// with them.
package certs

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// ErrCertificate is wrapped by the errors of files of certificates and keys that cannot be read, do
// not fit, or do not hold now.
var ErrCertificate = errors.New("certificate")

// Files are the files of one side of TLS, all PEM.
type Files struct {
	Cert, Key string // own certificate, with those between it and its authority, and its key; "" = none
	CA        string // whose certificates are trusted; "" = those that the system trusts
	ClientCA  string // whose certificates clients must show; "" = they need none
}

// list returns the files that are set.
func (f *Files) list() (files []string) {
	for _, file := range []string{f.Cert, f.Key, f.CA, f.ClientCA} {
		if file != "" {
			files = append(files, file)
		}
	}
	return files
}

// Client returns the configuration of a side that connects. Its own certificate is read again at
// each handshake; where that fails the last good one counts.
func Client(f Files) (*tls.Config, error) {
	pool, authorities, err := readAuthorities(f.CA)
	if err != nil {
		return nil, err
	}
	o := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}
	c := &client{files: f, authorities: authorities}
	if f.Cert != "" {
		first, err := readPair(f.Cert, f.Key)
		if err != nil {
			return nil, err
		}
		c.last.Store(first)
		o.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c.certificate(), nil }
	}
	clients.Store(f, c)
	return o, nil
}

// client has the certificates of a configuration that Client has returned.
type client struct {
	files       Files
	authorities []Expiry
	last        atomic.Pointer[tls.Certificate]
}

// certificate returns the certificate in the files, or else the last good one.
func (c *client) certificate() *tls.Certificate {
	if now, err := readPair(c.files.Cert, c.files.Key); err == nil {
		c.last.Store(now)
	}
	return c.last.Load()
}

// readAuthorities reads the certificates of authorities; nil = those that the system trusts, for
// the file "". Like CertPool.AppendCertsFromPEM, it skips invalid blocks.
func readAuthorities(file string) (pool *x509.CertPool, loaded []Expiry, err error) {
	if file == "" {
		return nil, nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	pool = x509.NewCertPool()
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" && len(block.Headers) == 0 {
			pool.AddCert(c)
			loaded = append(loaded, expiryOf(file, c))
		}
	}
	if len(loaded) == 0 {
		return nil, nil, fmt.Errorf("%w: %s contains no CA certificate; expected PEM", ErrCertificate, file)
	}
	return pool, loaded, nil
}

// readPair reads a certificate with its key, and refuses one that does not hold now.
func readPair(cert, key string) (*tls.Certificate, error) {
	certText, err := os.ReadFile(cert)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	keyText, err := os.ReadFile(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %s cannot be used without its key: %w", ErrCertificate, cert, err)
	}
	pair, err := tls.X509KeyPair(certText, keyText)
	if err != nil {
		return nil, fmt.Errorf("%w: %s and the key %s do not match, use files that were issued "+
			"together: %w", ErrCertificate, cert, key, err)
	}
	now, leaf := time.Now(), pair.Leaf
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return nil, fmt.Errorf("%w: %s is valid from %s to %s, but the system time is %s; renew it, or set the clock", ErrCertificate,
			cert, leaf.NotBefore.Format(time.DateOnly), leaf.NotAfter.Format(time.DateOnly), now.Format(time.DateOnly))
	}
	return &pair, nil
}
