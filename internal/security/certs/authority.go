package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Authority issues certificates for one cluster. Whoever has its key can pass for any node.
type Authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// Names of the files of an authority in its directory.
const (
	AuthorityCert = "ca.pem"
	AuthorityKey  = "ca.key"

	// authorityLife is how long a new authority holds.
	authorityLife = 10 * 365 * 24 * time.Hour
	// startEarly lets a certificate hold on machines whose clock is behind.
	startEarly = time.Hour
)

// OpenAuthority returns the authority whose files are in dir, which is made where it is missing.
func OpenAuthority(dir string) (*Authority, error) {
	certFile, keyFile := filepath.Join(dir, AuthorityCert), filepath.Join(dir, AuthorityKey)
	_, err := os.Stat(certFile)
	if errors.Is(err, fs.ErrNotExist) {
		return newAuthority(dir, certFile, keyFile)
	}
	if err != nil {
		return nil, err
	}
	pair, err := readPair(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(*ecdsa.PrivateKey)
	if !ok || !pair.Leaf.IsCA {
		return nil, fmt.Errorf("%w: %s is not a certificate authority created by this program", ErrCertificate, certFile)
	}
	return &Authority{pair.Leaf, key}, nil
}

func newAuthority(dir, certFile, keyFile string) (*Authority, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	now := time.Now()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "kamaitachi authority"}, NotBefore: now.Add(-startEarly), NotAfter: now.Add(authorityLife),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	a := &Authority{cert: template}
	cert, key, err := a.sign(template, nil)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, err
	}
	a.cert, a.key = pair.Leaf, pair.PrivateKey.(*ecdsa.PrivateKey)
	return a, errors.Join(os.WriteFile(keyFile, key, 0o600), os.WriteFile(certFile, cert, 0o644))
}

// Issue writes a certificate with its key to dir: NAME.pem and NAME.key. It is for a server at any
// of the hosts, which are names or IP addresses, and for a client.
func (a *Authority) Issue(dir, name string, hosts []string, from, until time.Time) error {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: from, NotAfter: until, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	cert, key, err := a.sign(template, a.key)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(filepath.Join(dir, name+".key"), key, 0o600), os.WriteFile(filepath.Join(dir, name+".pem"), cert, 0o644))
}

// sign returns a certificate and its new key, PEM each. signer nil = the new key itself.
func (a *Authority) sign(template *x509.Certificate, signer *ecdsa.PrivateKey) (cert, key []byte, err error) {
	own, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if signer == nil {
		signer = own
	}
	if template.SerialNumber, err = rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)); err != nil {
		return nil, nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, &own.PublicKey, signer)
	if err != nil {
		return nil, nil, err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(own)
	if err != nil {
		return nil, nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), nil
}

// StartEarly is when a certificate begins to hold that is issued now.
func StartEarly() time.Time { return time.Now().Add(-startEarly) }
