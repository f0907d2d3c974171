package conf

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// referenceHead is the part of docs/reference/configuration.md that is not about single keys.
const referenceHead = `# Configuration

<!-- Generated from the table of keys in conf/ by: go test ./conf -update -->

A node or gateway reads one ini file, ` + "`-config FILE`" + `. Each key takes its value from the first of these that sets it:

1. ` + "`-set section.key=value`" + ` on the command line (if repeated for a key, the last one wins);
2. the environment variable ` + "`KAMAITACHI_SECTION_KEY`" + `, for example ` + "`KAMAITACHI_SERVER_NATIVE_PORT=7090`" + `;
3. the file;
4. the default.

` + "`-print-config`" + ` prints a loadable file with every value and its source; secrets are masked.
` + "`-check-config`" + ` makes the checks of a start and exits: of the keys, the memory limit, and the files and directories that the keys name.
It contacts no server and reads no data. [doctor](../operate/cluster.md#diagnose-problems) also checks the ports, the limits of the process and the data.

An unknown section or key, a duplicate key or an invalid value is an error that names the file, section and key.
So is a variable that begins with a section's name and matches no key, such as ` + "`KAMAITACHI_AUTH_USER_FILE`" + `.
Any other unknown ` + "`KAMAITACHI_...`" + ` variable causes a warning. ` + "`KAMAITACHI_ADDR`" + ` and ` + "`KAMAITACHI_TOKEN`" + ` are not
configuration keys: they give the node address and credentials to commands such as ` + "`kamaitachi query`" + `.
Variables that Kubernetes or Docker set for a service (a value that begins with ` + "`tcp://`" + `, or a name such as
` + "`KAMAITACHI_SERVER_SERVICE_HOST`" + `) are ignored with a warning.

Configuration files of the legacy server (KamaitachiGo) are accepted unchanged: ` + "`[database]`" + ` is ignored with a warning,
comments need not be UTF-8, ` + "`max_bytes = \"0\"`" + ` and ` + "`snapshot_interval = \"0s\"`" + ` mean the default, and
ports and a data directory that are not set are derived from the HTTP port.

**Sizes** are in bytes, or have a unit: ` + "`KiB MiB GiB TiB`" + ` (1024) or ` + "`kB MB GB TB`" + ` (1000).
**Durations** are in seconds (minutes where noted), or have a unit: ` + "`250ms 10s 5m 1h30m`" + `.
**Comments** begin with ` + "`;`" + ` or ` + "`#`" + ` at the start of a line or after a space; quote a value that contains one.

On **SIGHUP**, a program reloads its configuration. Keys marked *Live* take effect immediately, and one log line lists
the keys that changed and those that need a restart. If the configuration is unreadable or invalid, nothing changes and the error is
logged.

The shipped files in ` + "`conf/`" + ` are embedded in the program: without ` + "`-config`" + `, a node uses
` + "`standalone.ini`" + ` and a gateway uses ` + "`gateway.ini`" + `.

`

// reference returns docs/reference/configuration.md.
func reference() string {
	var b strings.Builder
	b.WriteString(referenceHead)
	c := Default()
	for _, s := range c.sections() {
		fmt.Fprintf(&b, "## [%s]\n\n%s\n\n| key | default | expected | description |\n| --- | --- | --- | --- |\n", s.name, s.doc)
		for _, k := range s.keys() {
			name := "`" + k.Name + "`"
			if k.Secret {
				name += " (secret)"
			}
			value := ""
			if k.Default != "" {
				value = "`" + k.Default + "`"
			}
			expected, _, _ := strings.Cut(k.expect(), ": ") // what follows is said above, once
			fmt.Fprintf(&b, "| %s | %s | %s | %s |\n", name, value, expected, k.Doc+live(&k))
		}
		b.WriteString("\n")
	}
	b.WriteString(shippedTable())
	return b.String()
}

// live says of a key that it can change while the program runs.
func live(k *Key) string {
	if k.Live {
		return " *Live.*"
	}
	return ""
}

// shippedTable lists the shipped configurations with their ports.
func shippedTable() string {
	var b strings.Builder
	b.WriteString("## The shipped files\n\n| file | mode | HTTP | native | replication | data |\n| --- | --- | --- | --- | --- | --- |\n")
	for _, name := range shipped {
		c, err := Load(name, LoadOptions{})
		if err != nil {
			return err.Error()
		}
		s := c.Server
		data := "`" + s.DataDir + "`"
		if s.Mode == Gateway {
			data = "none"
		}
		fmt.Fprintf(&b, "| `conf/%s` | %s | %s | %s | %s | %s |\n", name, s.Mode, s.Port, s.NativePort, s.ReplicationPort, data)
	}
	return b.String()
}

func TestReferencePageMatchesTheTableOfKeys(t *testing.T) {
	golden(t, "../docs/reference/configuration.md", reference())
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
