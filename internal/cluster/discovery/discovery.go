// Package discovery opens the etcd that a configuration names, and finds the nodes of a cluster
// there.
package discovery

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// Open returns the etcd of the configuration, without waiting for it. The caller closes it, after
// whatever uses it.
func Open(c *conf.Config, log *slog.Logger) (*registry.Registry, error) {
	o, err := Options(c, log)
	if err != nil {
		return nil, err
	}
	return registry.Open(o)
}

// Options returns the validated options of [etcd]. It reads the files that the section names.
func Options(c *conf.Config, log *slog.Logger) (registry.Options, error) {
	o := registry.Options{
		Endpoints: c.Etcd.Endpoints, Prefix: c.Etcd.Prefix, Cluster: c.Cluster.Name, TTL: c.Etcd.TTL,
		CallTimeout: c.Etcd.Timeout, LastKnown: c.Etcd.LastKnown, Logger: log,
	}
	if c.Etcd.Encrypted() {
		config, err := certs.Client(certs.Files{Cert: c.Etcd.CertFile, Key: c.Etcd.KeyFile, CA: c.Etcd.CAFile})
		if err != nil {
			return o, fmt.Errorf("[etcd]: %w", err)
		}
		o.TLS = config
	}
	if c.Etcd.User != "" {
		o.User, o.Password = c.Etcd.User, passwordOf(c.Etcd)
		if _, err := o.Password(); err != nil {
			return o, err
		}
	}
	return o, o.Validate()
}

// passwordOf returns the source of the password. A file is read at each login, so that the password
// can be changed without a restart.
func passwordOf(e conf.Etcd) func() (string, error) {
	return func() (string, error) {
		if e.PasswordFile == "" {
			return e.Password, nil
		}
		password, err := auth.ReadPassword(e.PasswordFile)
		if err != nil {
			return "", fmt.Errorf("[etcd] password_file: %w", err)
		}
		return password, nil
	}
}

// Of returns the discovery of the nodes that a registry lists. Package etcdv3 is its like for
// applications.
func Of(r *registry.Registry) transport.Discovery { return listed{r} }

type listed struct{ registry *registry.Registry }

// Watch implements transport.Discovery.
func (l listed) Watch(ctx context.Context, deliver func([]transport.Member)) error {
	return l.registry.WatchReachable(ctx, func(nodes []registry.Record) {
		members := make([]transport.Member, len(nodes))
		for i, n := range nodes {
			members[i] = transport.Member{ID: n.ID, Addr: n.Native, HTTP: n.HTTP, Role: n.Role, Zone: n.Zone}
		}
		deliver(members)
	})
}
