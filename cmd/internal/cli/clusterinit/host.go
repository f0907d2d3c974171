package clusterinit

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/sys/units"
)

// Where the units expect their files.
const (
	configDir = "/etc/kamaitachi"
	stateDir  = "/var/lib/kamaitachi"
	backupDir = "/var/lib/kamaitachi-backup"
)

// loopbackNames are in every certificate. nginx verifies all nodes by the name localhost.
var loopbackNames = []string{"localhost", "127.0.0.1", "::1"}

//go:embed install.sh
var installScript string

const nodeConfig = `; kamaitachi node -config FILE -print-config shows every key with its value.
[server]
; Any of the nodes may lead.
mode = master
service_name = %s
bind = %s
service_addr = %s
port = %d
native_port = %d
replication_port = %d
data_dir = %[7]s/data

[cluster]
discovery = fixed
peers = %[8]s
secret_file = %[9]s/cluster.secret

[cache]
snapshot_path = %[7]s/warm.dat

[auth]
users_file = %[9]s/users
token_file = %[9]s/peer.token
jwt_secret_file = %[9]s/jwt.secret

[tls]
cert_file = %[9]s/node.pem
key_file = %[9]s/node.key
ca_file = %[9]s/ca.pem
`

// writeHost creates the directory of a host, with only the secrets that its services need.
func (c *cluster) writeHost(host string) error {
	dir := filepath.Join(c.root, host)
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	config, state, backups, bind := configDir, stateDir, backupDir, "0.0.0.0"
	if c.local() {
		config, state, backups, bind = dir, dir, filepath.Join(dir, "backups"), host
	} else if strings.Contains(host, ":") {
		bind = "::"
	}
	own := files{"node.ini": fmt.Sprintf(nodeConfig, host, bind, address(host, c.Port), c.Port, c.NativePort, c.ReplicationPort, state,
		c.addresses("", c.ReplicationPort), config)}
	if !c.local() {
		own["install.sh"] = installScript
	}
	services := []string{"kamaitachi.service"}
	inherited := newHandover(c.Env, config)
	switch {
	case slices.Contains(c.feeders(), host):
		services = append(services, "kamaitachi-feeder.service")
		if c.Feeds != "" {
			if err := inherited.inheritFeeds(c.Feeds); err != nil {
				return err
			}
		}
		own["feeder.env"] = assignments("", c.environment("feeder", config, inherited.variables...))
	case host == c.backupHost():
		services = append(services, "kamaitachi-backup.service", "kamaitachi-backup.timer")
		if c.Backup != "" {
			inherited.inheritBucket()
		}
		settings := append(inherited.variables, "KEEP=14", "DESTINATION="+cmp.Or(c.Backup, backups))
		own["backup.env"] = assignments("", c.environment("backup", config, settings...))
	}
	c.notes = append(c.notes, inherited.notes...)
	for _, name := range services {
		text, err := units.Files.ReadFile(name)
		if err != nil {
			return err
		}
		own[name] = string(text)
	}
	names := append([]string{host}, loopbackNames...)
	return errors.Join(c.authority.Issue(dir, "node", names, certs.StartEarly(), c.expires),
		own.write(dir), c.shared.write(dir), inherited.files.write(dir))
}

// environment returns the variables with which commands connect as a user, and more. dir has the
// authority's certificate.
func (c *cluster) environment(user, dir string, more ...string) []string {
	return append([]string{
		"KAMAITACHI_ADDR=" + c.addresses(credentials.SecureScheme, c.NativePort), "KAMAITACHI_TOKEN=" + c.tokens[user],
		certs.CAVariable + "=" + dir + "/" + certs.AuthorityCert,
	}, more...)
}

func assignments(prefix string, variables []string) string {
	var text strings.Builder
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		fmt.Fprintf(&text, "%s%s=%s\n", prefix, name, variableValue(value))
	}
	return text.String()
}

// variableValue returns text as a value that both sh and systemd's EnvironmentFile read literally.
// It is not for commands, because an interactive shell expands ! inside double quotes.
func variableValue(text string) string {
	if strings.Trim(strings.ToLower(text), "abcdefghijklmnopqrstuvwxyz0123456789_-+.,:/") == "" {
		return text
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "`", "\\`").Replace(text) + `"`
}
