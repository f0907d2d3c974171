package clusterview

import (
	"cmp"
	"context"
	"strings"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

// Options returns those of a client of one node. It speaks TLS if the given addresses say so, or
// the configuration. Credentials of a given address are shown to all nodes of its cluster.
func (a *Asker) Options(addr, name string) client.Options {
	t := &a.Config.TLS
	o := client.Options{Addresses: []string{addr}, Name: name, TLS: client.TLS{On: t.On(), CAFile: t.CAFile}}
	if token, ambient := credentials.Find(a.Token, a.Addresses); !ambient {
		o.Credentials.Token = token
	}
	if t.ClientCAFile != "" { // nodes ask for a certificate
		o.TLS.CertFile, o.TLS.KeyFile = t.CertFile, t.KeyFile
	}
	for _, given := range a.Addresses {
		o.TLS.On = o.TLS.On || strings.HasPrefix(given, credentials.SecureScheme)
	}
	return o
}

// Certificates returns the TLS settings for the other ports of nodes, which use TLS if the native
// one does; nil = none.
func (a *Asker) Certificates() (*certs.Store, error) {
	native, o := a.Options("", "").TLS, certs.Environment()
	if !native.On && native.CAFile == "" && o == (certs.Options{}) {
		return nil, nil
	}
	o.CA, o.Cert, o.Key = cmp.Or(o.CA, native.CAFile), cmp.Or(o.Cert, native.CertFile), cmp.Or(o.Key, native.KeyFile)
	return certs.Open(o)
}

// connect returns a client of a node, and a function to be called when it is not needed any more.
func (a *Asker) connect(ctx context.Context, addr string) (c *client.Client, done func(), err error) {
	a.mu.Lock()
	c = a.kept[addr]
	a.mu.Unlock()
	if c != nil {
		return c, func() {}, nil
	}
	o := a.Options(addr, "kamaitachi status")
	o.Timeouts.Close = -1
	if c, err = client.Connect(ctx, o); err != nil {
		return nil, nil, err
	}
	if !a.Keep {
		return c, func() { c.Close() }, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kept == nil {
		a.kept = map[string]*client.Client{}
	}
	a.kept[addr] = c
	return c, func() {}, nil
}

// Close ends the connections that were kept.
func (a *Asker) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range a.kept {
		c.Close()
	}
	a.kept = nil
}
