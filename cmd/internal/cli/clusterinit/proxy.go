package clusterinit

import (
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

// proxyDir has the files of nginx. It lies beside the hosts' directories, and a host may be called
// nginx.
const proxyDir = "nginx.d"

var (
	//go:embed nginx.conf
	nginxConfig string
	//go:embed kamaitachi.conf
	siteConfig string
)

// writeProxy creates the directory of nginx, which works on any host and has no token or secret of
// the cluster.
func (c *cluster) writeProxy() error {
	dir := filepath.Join(c.root, proxyDir)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	var servers []string
	for _, parameters := range []string{"max_fails=1 fail_timeout=30s", "max_fails=0 backup"} {
		for _, host := range c.Hosts {
			servers = append(servers, "server "+address(host, c.Port)+" "+parameters+";")
		}
	}
	for _, a := range []netip.AddrPort{c.Proxy, c.App} {
		if c.takenByNode(a) {
			c.notes = append(c.notes, fmt.Sprintf("To do: a node listens on %s; choose another port in %s.", a, c.path(proxyDir, "kamaitachi.conf")))
		}
	}
	site := strings.NewReplacer("@SERVERS@", strings.Join(servers, "\n    "), "@PROXY@", c.Proxy.String(), "@APP@", c.App.String())
	own := files{"nginx.conf": nginxConfig, "kamaitachi.conf": site.Replace(siteConfig), "kamaitachi-ca.pem": c.shared[certs.AuthorityCert]}
	return errors.Join(own.write(dir), c.authority.Issue(dir, "kamaitachi-site", loopbackNames, certs.StartEarly(), c.expires))
}

// takenByNode reports whether a node listens on an address. That is not an error, because the
// cluster works without nginx.
func (o *Options) takenByNode(a netip.AddrPort) bool {
	sameHost := slices.Contains(o.Hosts, a.Addr().String()) || o.local() && a.Addr().IsUnspecified()
	return sameHost && slices.Contains([]uint16{o.Port, o.NativePort, o.ReplicationPort}, a.Port())
}
