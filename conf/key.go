package conf

import "strings"

// Key describes one key. The rows of this type are the only list of keys.
type Key struct {
	Section string
	Name    string
	Default string // in the form of a file
	Doc     string // for the reference page: the meaning, also of 0 or nothing
	Secret  bool   // its value is never printed
	Live    bool   // Reload changes it while the program runs
	// ZeroIsDefault makes 0 mean the default, with a warning: files of the reference have 0.
	ZeroIsDefault bool
	setting
}

// isZero reports whether the value is 0, as a number or as a time.
func (k *Key) isZero() bool { return k.text() == "0" || k.text() == "0s" }

// section is one [section] of a configuration.
type section interface {
	// keys describes the keys of the section, bound to its fields, in the order of the reference
	// page.
	keys() []Key
	// Validate returns an *Error about the first key whose value is out of bounds or contradicts
	// another.
	Validate() error
}

// namedSection is a section with its name and description.
type namedSection struct {
	name, doc string
	section
}

// sections lists the sections in the order in which they are printed.
func (c *Config) sections() []namedSection {
	return []namedSection{
		{"server", "The role of the program, and where it listens.", &c.Server},
		{"cache", "The off-heap caches. Everything in them can be rebuilt from disk.", &c.Cache},
		{"memory", "Memory limits of a node.", &c.Memory},
		{"disk", "The disk that holds a node's data.", &c.Disk},
		{"etcd", "Where nodes register and find each other. A standalone node does not use it.", &c.Etcd},
		{"cluster", "The cluster that a master, a slave or a gateway belongs to. A standalone node does not use it.", &c.Cluster},
		{"gateway", "The nodes behind a gateway. Only gateways use it.", &c.Gateway},
		{"ratelimit", "Requests per second that each process accepts on the HTTP endpoints, by operation. Requests over the " +
			"limit get 429.", &c.RateLimit},
		{"breaker", "The circuit breakers.", &c.Breaker},
		{"limits", "The resources that one client, and all clients together, may use. An error names the limit that a request exceeds.",
			&c.Limits},
		{"http", "Browser access to the HTTP port.", &c.HTTP},
		{"auth", "Authentication and authorization (docs/operate/security.md). Without `users_file`, no credentials are required.", &c.Auth},
		{"endusers", "The limits of each end user in each process (docs/reference/end-users.md). They apply with `[auth] jwt_secret_file`.", &c.EndUsers},
		{"tls", "Encryption.", &c.TLS},
		{"log", "Logs.", &c.Log},
		{"trace", "Request tracing.", &c.Trace},
		{"jetstream", "The NATS servers that store the log of a cluster with `log = jetstream`.", &c.JetStream},
		{"checkpoint", "Copies of each shard's data, from which a node on JetStream starts, and behind which the log is trimmed.",
			&c.Checkpoint},
	}
}

// keys returns every key, bound to the fields of c.
func (c *Config) keys() []Key {
	var all []Key
	for _, s := range c.sections() {
		for _, k := range s.keys() {
			k.Section = s.name
			all = append(all, k)
		}
	}
	return all
}

// id returns the name of the key for -set: section.key.
func (k *Key) id() string { return k.Section + "." + k.Name }

// envName returns the environment variable that sets the key.
func (k *Key) envName() string {
	return envPrefix + strings.ToUpper(k.Section) + "_" + strings.ToUpper(k.Name)
}

// checkBounds returns an *Error for the first key whose value is out of bounds.
func checkBounds(name string, keys []Key) error {
	for _, k := range keys {
		if !k.valid() {
			k.Section = name
			return badValue(&k, k.text())
		}
	}
	return nil
}
