package certs

import (
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// Options of a Store. The zero value is for a program that connects and trusts what the system
// trusts.
type Options struct {
	Files
	// MinVersion is the lowest version of TLS that is spoken. Default tls.VersionTLS12.
	MinVersion uint16
	// ServerName is the name that servers must have a certificate for. Default: the host of their
	// address.
	ServerName string
	// SkipVerify accepts any certificate of a server, and so anybody who stands in for it.
	SkipVerify bool
	// Logger is told when files have changed. Default: none.
	Logger *slog.Logger
}

// Store has what a program needs to speak TLS on both sides of connections. It looks at connecting
// and accepting, once a second at most, whether its files have changed, and then reads them again.
// Connections that are open go on. A nil Store is that of a program without TLS. It is safe for
// concurrent use.
type Store struct {
	o      Options
	accept *tls.Config // leads to the one in configs
	log    *slog.Logger

	configs atomic.Pointer[configs]

	mu     sync.Mutex // of what follows
	looked time.Time
	seen   []os.FileInfo
	broken string // why the files as they are now do not count; "" = they do
}

// configs are made of the files as they were read together.
type configs struct {
	server, client *tls.Config
	expiries       []Expiry
}

const (
	// lookEvery is the time between two looks at the files.
	lookEvery = time.Second
	// expiresSoon is how long before the end of a certificate its reading is a warning.
	expiresSoon = 7 * 24 * time.Hour
)

// Open reads the files of a program.
func Open(o Options) (*Store, error) {
	s := &Store{o: o, log: o.Logger}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.o.MinVersion == 0 {
		s.o.MinVersion = tls.VersionTLS12
	}
	s.accept = &tls.Config{MinVersion: s.o.MinVersion, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return s.current().server, nil
	}}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s, s.read()
}

// Server returns the configuration of a side that accepts connections, nil if the program has no
// certificate.
func (s *Store) Server() *tls.Config {
	if s == nil || s.o.Cert == "" {
		return nil
	}
	return s.accept
}

// Client returns the configuration for connecting to an address, host:port, nil without TLS.
func (s *Store) Client(address string) *tls.Config {
	if s == nil {
		return nil
	}
	c := s.current().client.Clone()
	if c.ServerName == "" {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			host = address
		}
		c.ServerName = host
	}
	return c
}

// Reload reads the files again. If they cannot be used, the last good ones count; the error is
// logged once, and returned.
func (s *Store) Reload() error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.again()
}

// current returns the configurations, after a look at the files if it is time for one.
func (s *Store) current() *configs {
	if s.mu.TryLock() { // otherwise another connection looks
		if time.Since(s.looked) >= lookEvery && (s.broken != "" || s.changed()) {
			_ = s.again() // it is logged
		}
		s.mu.Unlock()
	}
	return s.configs.Load()
}

// changed reports whether a file is another one than it was; s.mu is held.
func (s *Store) changed() bool {
	s.looked = time.Now()
	for i, file := range s.o.list() {
		info, err := os.Stat(file)
		if was := s.seen[i]; err != nil || was == nil {
			if err == nil || was != nil {
				return true
			}
		} else if !os.SameFile(info, was) || !info.ModTime().Equal(was.ModTime()) || info.Size() != was.Size() {
			return true
		}
	}
	return false
}

// again reads the files again, and logs what came of it; s.mu is held.
func (s *Store) again() error {
	err := s.read()
	text := ""
	if err != nil {
		text = err.Error()
	}
	switch changed := text != s.broken; {
	case err != nil && changed:
		s.broken = text
		s.log.Error("cannot reload the TLS files; keeping the previous certificates", "error", err)
	case err == nil:
		s.broken = ""
		s.log.Info("reloaded the TLS certificates", "files", s.o.list())
	}
	return err
}

// read reads the files; s.mu is held.
func (s *Store) read() error {
	s.looked, s.seen = time.Now(), nil
	for _, file := range s.o.list() {
		info, _ := os.Stat(file) // reading it says why it fails
		s.seen = append(s.seen, info)
	}
	next := &configs{
		// Answers are written whole, and not in small records first, each of which is a system
		// call.
		server: &tls.Config{MinVersion: s.o.MinVersion, DynamicRecordSizingDisabled: true},
		client: &tls.Config{MinVersion: s.o.MinVersion, DynamicRecordSizingDisabled: true, ServerName: s.o.ServerName, InsecureSkipVerify: s.o.SkipVerify},
	}
	var err error
	if next.client.RootCAs, next.expiries, err = readAuthorities(s.o.CA); err != nil {
		return err
	}
	var ofClients []Expiry
	if next.server.ClientCAs, ofClients, err = readAuthorities(s.o.ClientCA); err != nil {
		return err
	}
	next.expiries = append(next.expiries, ofClients...)
	if s.o.ClientCA != "" {
		next.server.ClientAuth = tls.RequireAndVerifyClientCert
	}
	if s.o.Cert != "" {
		own, err := readPair(s.o.Cert, s.o.Key)
		if err != nil {
			return err
		}
		if until := own.Leaf.NotAfter; time.Until(until) < expiresSoon {
			s.log.Warn("a certificate expires soon; renew it", "file", s.o.Cert, "until", until)
		}
		next.expiries = append(next.expiries, chainOf(s.o.Cert, own)...)
		next.server.Certificates = []tls.Certificate{*own}
		// The server says why it refuses a certificate; crypto/tls would show it none of another
		// authority.
		next.client.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }
	}
	s.configs.Store(next)
	return nil
}
