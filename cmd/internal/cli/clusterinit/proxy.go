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
	for _, a := range []netip.AddrPort{c.Proxy, c.App} {
		if c.takenByNode(a) {
			c.notes = append(c.notes, fmt.Sprintf("To do: a node listens on %s; choose another port in %s.", a, c.path(proxyDir, "kamaitachi.conf")))
		}
	}
	site := strings.NewReplacer("@SERVERS@", c.servers("max_fails=1 fail_timeout=30s", "max_fails=0 backup"),
		"@RETRY_SERVERS@", c.servers("max_fails=0"), "@PROXY@", c.Proxy.String(), "@APP@", c.App.String())
	own := files{"nginx.conf": nginxConfig, "kamaitachi.conf": site.Replace(siteConfig), "kamaitachi-ca.pem": c.shared[certs.AuthorityCert]}
	return errors.Join(own.write(dir), c.authority.Issue(dir, "kamaitachi-site", loopbackNames, certs.StartEarly(), c.expires))
}

// servers returns the lines of an upstream block that list all nodes with each set of parameters.
func (o *Options) servers(parameters ...string) string {
	var lines []string
	for _, p := range parameters {
		for _, host := range o.Hosts {
			lines = append(lines, "server "+address(host, o.Port)+" "+p+";")
		}
	}
	return strings.Join(lines, "\n    ")
}

// takenByNode reports whether a node listens on an address. That is not an error, because the
// cluster works without nginx.
func (o *Options) takenByNode(a netip.AddrPort) bool {
	sameHost := slices.Contains(o.Hosts, a.Addr().String()) || o.local() && a.Addr().IsUnspecified()
	return sameHost && slices.Contains([]uint16{o.Port, o.NativePort, o.ReplicationPort}, a.Port())
}
