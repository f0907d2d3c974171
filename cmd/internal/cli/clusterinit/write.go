package clusterinit

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/protocol"
)

var users = []auth.NewUser{
	{Name: "peer", Roles: protocol.RolePeer},
	{Name: "admin", Roles: protocol.RoleRead | protocol.RoleWrite | protocol.RoleAdmin | protocol.RoleMonitor},
	{Name: "app", Roles: protocol.RoleRead},
	{Name: "feeder", Roles: protocol.RoleRead | protocol.RoleWrite | protocol.RoleAdmin}, // it creates tables
	{Name: "backup", Roles: protocol.RoleBackup},
	{Name: "monitor", Roles: protocol.RoleMonitor},
}

// files are contents by name.
type files map[string]string

// cluster is what all hosts have in common.
type cluster struct {
	Options
	root      string // Dir as an absolute path
	authority *certs.Authority
	expires   time.Time         // the certificates
	tokens    map[string]string // by user
	shared    files             // for every host
	notes     []string          // of the handovers to all hosts
}

// Write creates o.Dir and prints the remaining steps. It never replaces a file, since the secrets
// may belong to a running cluster, and it leaves nothing behind if it fails.
func Write(o Options, out io.Writer) (err error) {
	c := &cluster{Options: o, tokens: map[string]string{}, shared: files{}}
	c.expires = time.Now().Add(time.Duration(o.Days) * 24 * time.Hour)
	if c.root, err = filepath.Abs(o.Dir); err != nil {
		return err
	}
	if o.local() && (strings.ContainsAny(c.root, ";#\"'`") || strings.ContainsFunc(c.root, unicode.IsControl)) {
		return fmt.Errorf("a configuration file cannot hold the path %q; choose a -dir without quotes, ; and #", c.root)
	}
	if err := os.Mkdir(c.root, 0o700); errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists, and may hold the secrets of a cluster; choose another -dir", o.Dir)
	} else if err != nil {
		return err
	}
	if err := c.write(); err != nil {
		return errors.Join(err, os.RemoveAll(c.root))
	}
	_, err = io.WriteString(out, c.steps())
	return err
}

func (c *cluster) write() (err error) {
	if c.authority, err = certs.OpenAuthority(c.root); err != nil {
		return err
	}
	for _, u := range users {
		if c.tokens[u.Name], err = auth.Add(filepath.Join(c.root, "users"), u); err != nil {
			return err
		}
	}
	secrets := []string{"cluster.secret", "jwt.secret"}
	for _, name := range secrets {
		if _, err := auth.Secret(filepath.Join(c.root, name), true); err != nil {
			return err
		}
	}
	for _, name := range append(secrets, certs.AuthorityCert, "users") {
		if err := c.shared.read(name, filepath.Join(c.root, name)); err != nil {
			return err
		}
	}
	c.shared["peer.token"] = c.tokens["peer"] + "\n"
	for _, host := range c.Hosts {
		if err := c.writeHost(host); err != nil {
			return err
		}
	}
	if err := c.writeProxy(); err != nil {
		return err
	}
	app := c.environment("app", c.root, "KAMAITACHI_URLS="+c.addresses("https://", c.Port), "NODE_EXTRA_CA_CERTS="+filepath.Join(c.root, certs.AuthorityCert))
	return files{
		".gitignore": "*\n", "admin.env": assignments("export ", c.environment("admin", c.root)), "app.env": assignments("export ", app),
		"monitor.token": c.tokens["monitor"] + "\n",
	}.write(c.root)
}

func (f files) read(name, path string) error {
	text, err := os.ReadFile(path)
	f[name] = string(text)
	return err
}

// write creates the files for their owner alone.
func (f files) write(dir string) error {
	for name, text := range f {
		file, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = file.WriteString(text)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}
