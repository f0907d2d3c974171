package gatewayd

import (
	"log/slog"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
)

// Check is the check of a daemon.Service whose Serve is that of this package.
func Check(c *conf.Config) daemon.Faults {
	f, quiet := daemon.CheckShared(c), slog.New(slog.DiscardHandler)
	o := gatewayOptions(c, quiet)
	_, err := fitMemory(&o, c)
	f.Add("memory", err)
	o.Insecure = o.Insecure || c.Auth.UsersFile != "" // the start has a guard instead
	f.Add("configuration", o.Validate())
	if len(c.Gateway.Nodes) == 0 && !c.FixedPeers() {
		_, err := discovery.Options(c, quiet)
		f.Add("etcd", err)
	}
	return f
}
