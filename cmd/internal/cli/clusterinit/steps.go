package clusterinit

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
)

// remoteInstall removes the copied secrets even if install.sh fails, and returns its status.
const remoteInstall = "sudo sh kamaitachi-setup/install.sh; code=$?; rm -r kamaitachi-setup && exit $code"

// steps returns what was written, and what is left to do.
func (c *cluster) steps() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Wrote %s. Keep it private: it has all tokens and the key of the certificate authority.\n", c.Dir)
	fmt.Fprintf(&b, "The certificates expire on %s.\n", c.expires.Format(time.DateOnly))
	for _, note := range slices.Compact(slices.Sorted(slices.Values(c.notes))) { // both feeders have the same
		fmt.Fprintln(&b, note)
	}
	if c.Feeds == "" {
		fmt.Fprintf(&b, "No feeder runs until %s and %s have a feeds.ini (kamaitachi feed init).\n", c.path(c.feeders()[0]), c.path(c.feeders()[1]))
	}
	backup := "ssh -t " + shellword.Quote(c.backupHost()) + " sudo systemctl start kamaitachi-backup"
	if c.local() {
		c.startHere(&b)
		backup = c.with(c.backupHost(), "backup.env", `backup -keep "$KEEP" "$DESTINATION"`)
	} else {
		c.install(&b)
	}
	fmt.Fprintf(&b, "\n2. Check the cluster, and take its first backup:\n     . %s && kamaitachi status\n     %s\n", c.path("admin.env"), backup)
	fmt.Fprintf(&b, "\n3. Give %s to your application and %s to Prometheus, each with %s.\n   The console is at https://%s/console/\n",
		c.path("app.env"), c.path("monitor.token"), c.path("ca.pem"), address(c.Hosts[0], c.Port))
	fmt.Fprintf(&b, "\n4. For browsers, your application at %s signs tokens with %s. nginx serves it and the end users' routes\n"+
		"   at https://%s/ (see docs/start/production.md): nginx -p %s -c nginx.conf -e stderr\n",
		c.App, c.path("jwt.secret"), c.Proxy, shellword.Quote(filepath.Join(c.root, proxyDir)))
	return b.String()
}

func (c *cluster) install(b *strings.Builder) {
	fmt.Fprintf(b, "\n1. Install the package on each host. Open port %d between them, and %d and %d also to clients. Then run:\n",
		c.ReplicationPort, c.NativePort, c.Port)
	for _, host := range c.Hosts {
		target := strings.TrimSuffix(address(host, 0), "0") // with brackets around an IPv6 address
		fmt.Fprintf(b, "     scp -rp %s %skamaitachi-setup && ssh -t %s %s\n", c.path(host), shellword.Quote(target), shellword.Quote(host), shellword.Quote(remoteInstall))
	}
}

func (c *cluster) startHere(b *strings.Builder) {
	b.WriteString("\n1. All hosts are this machine, so the files are used in place. Run each line in its own terminal:\n")
	for _, host := range c.Hosts {
		fmt.Fprintf(b, "     kamaitachi node -config %s\n", c.path(host, "node.ini"))
	}
	if c.Feeds == "" {
		return
	}
	for _, host := range c.feeders() {
		fmt.Fprintf(b, "     %s\n", c.with(host, "feeder.env", "feed -config "+c.path(host, "feeds.ini")))
	}
}

// with returns a shell command that runs the program with a host's file of variables.
func (c *cluster) with(host, variables, args string) string {
	return fmt.Sprintf("(set -a; . %s; exec kamaitachi %s)", c.path(host, variables), args)
}

// path returns the path of a written file as a shell word.
func (c *cluster) path(parts ...string) string {
	return shellword.Quote(filepath.Join(c.Dir, filepath.Join(parts...)))
}
