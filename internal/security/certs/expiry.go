package certs

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"slices"
	"strings"
	"sync"
)

// Expiry identifies a loaded certificate, and says when it expires.
type Expiry struct {
	File, Subject, Serial string
	NotAfter              int64 // Unix seconds
}

func expiryOf(file string, c *x509.Certificate) Expiry {
	return Expiry{File: strings.ToValidUTF8(file, "?"), Subject: strings.ToValidUTF8(c.Subject.String(), "?"),
		Serial: c.SerialNumber.Text(16), NotAfter: c.NotAfter.Unix()}
}

// chainOf lists a certificate and its intermediates.
func chainOf(file string, pair *tls.Certificate) (chain []Expiry) {
	for _, der := range pair.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil { // peers report an invalid intermediate
			chain = append(chain, expiryOf(file, c))
		}
	}
	return chain
}

// clients maps Files to the latest *client of those files. A process keeps its clients of etcd,
// NATS and S3 until it ends.
var clients sync.Map

// Expiries lists the certificates that the next connections will use: those of s, which may be nil,
// and those of every call of Client. It reloads changed files as a connection would.
func Expiries(s *Store) (all []Expiry) {
	if s != nil {
		all = slices.Clone(s.current().expiries)
	}
	for _, value := range clients.Range {
		c := value.(*client)
		all = append(all, c.authorities...)
		if c.files.Cert != "" {
			all = append(all, chainOf(c.files.Cert, c.certificate())...)
		}
	}
	byName := func(a, b Expiry) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Serial, b.Serial))
	}
	slices.SortFunc(all, func(a, b Expiry) int { return cmp.Or(byName(a, b), cmp.Compare(a.NotAfter, b.NotAfter)) })
	return slices.CompactFunc(all, func(a, b Expiry) bool { return byName(a, b) == 0 })
}
