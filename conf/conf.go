package conf

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// envPrefix begins the names of environment variables that set keys.
const envPrefix = "KAMAITACHI_"

// The shipped files that programs use by default.
const (
	StandaloneFile = "standalone.ini"
	MasterFile     = "master.ini"
	SlaveFile      = "slave1.ini"
	GatewayFile    = "gateway.ini"
)

// Dir is the directory in which programs look for a configuration by default, relative to the
// working directory.
const Dir = "conf"

// Config is a whole configuration. Load and Default return one.
type Config struct {
	Server    Server
	Cache     Cache
	Memory    Memory
	Disk      Disk
	Etcd      Etcd
	Cluster   Cluster
	Gateway   GatewayKeys
	RateLimit RateLimit
	Breaker   Breaker
	Limits    Limits
	HTTP      HTTP
	Auth      Auth
	TLS       TLS
	Log       Log
	Trace     Trace

	JetStream  JetStream
	Checkpoint Checkpoint
	EndUsers   EndUsers

	// File is the path that was loaded; "" = a built-in one.
	File string
	// Warnings are lines for the caller to log.
	Warnings []string

	builtin string            // the built-in file that was loaded if File is ""
	origins map[string]origin // by Key.id; a missing key has its default
}

// origin says where a value came from.
type origin struct {
	source  string // for errors: "conf/master.ini"
	shown   string // for Print: "file conf/master.ini"
	builtin bool   // from a built-in file
	zero    bool   // the value was 0, which stands for the default
}

// LoadOptions say which values override those of the file. The zero value overrides none.
type LoadOptions struct {
	Env   []string // "NAME=value" as os.Environ returns it; KAMAITACHI_* and an AWS session count
	Set   []string // "section.key=value"; the last one for a key counts
	Modes []Mode   // modes that the program can run; empty = all

	Builtin string // shipped file that is loaded without a path; "" = standalone.ini
	WorkDir string // working directory of the program that is configured; "" = this one's
}

// Default returns the configuration of a standalone node with the default of every key.
func Default() *Config {
	c := &Config{builtin: StandaloneFile, origins: map[string]origin{}}
	for _, k := range c.keys() {
		k.set(k.Default)
	}
	return c
}

// Load returns the configuration of the file at path ("" = o.Builtin), overridden by o.Env and
// o.Set, after validating it. The error joins all faults of the file and the overrides, one line
// each: see Error.
func Load(path string, o LoadOptions) (*Config, error) {
	o.Builtin = cmp.Or(o.Builtin, StandaloneFile)
	data, source, err := readSource(path, o.Builtin)
	if err != nil {
		return nil, err
	}
	return load(data, path, source, o)
}

// Parse is Load for text that is not in a file yet. Errors call it path.
func Parse(text []byte, path string, o LoadOptions) (*Config, error) {
	return load(text, path, path, o)
}

// load is Load for the text of a file.
func load(data []byte, path, source string, o LoadOptions) (*Config, error) {
	c, err := merge(data, path, source, o)
	if err != nil {
		return nil, err
	}
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if len(o.Modes) > 0 && !slices.Contains(o.Modes, c.Server.Mode) {
		allowed := choiceSetting[Mode]{of: o.Modes}.expect()
		return nil, c.locate(c.Server.errorAt("mode", string(c.Server.Mode),
			"%w: this program does not support this mode; expected %s", ErrConflict, allowed))
	}
	return c, nil
}

// merge combines all sources without validating the values.
func merge(data []byte, path, source string, o LoadOptions) (*Config, error) {
	c := Default()
	c.File, c.builtin = path, cmp.Or(o.Builtin, StandaloneFile)
	l := loader{c: c, keys: c.keys()}
	l.file(data, source)
	c.keepClusterDir(o.WorkDir)
	l.env(o.Env)
	l.flags(o.Set)
	l.awsSession(o.Env)
	if len(l.faults) > 0 {
		return nil, errors.Join(l.faults...)
	}
	c.derive()
	c.warnOfAccess()
	c.warnOfServiceAddr()
	return c, nil
}

// Validate checks every section. The error is an *Error with the source of the value.
func (c *Config) Validate() error {
	for _, s := range c.sections() {
		if err := s.Validate(); err != nil {
			return c.locate(err)
		}
	}
	if err := cmp.Or(c.validateLog(), c.validateDiscovery()); err != nil {
		return c.locate(err)
	}
	return c.locate(c.validateAccess())
}

// locate adds the source of the value to an *Error.
func (c *Config) locate(err error) error {
	var e *Error
	if errors.As(err, &e) && e.Source == "" {
		e.Source = c.origins[e.Section+"."+e.Key].source
		if e.Source == "" {
			e.Source = sourceName(c.File, c.builtin) + " (by default)"
		}
	}
	return err
}

// Catalog returns the tables for an empty store, and the file that they come from: catalog.ini
// beside the configuration file if it exists, else the built-in one, for which file is "".
func (c *Config) Catalog() (tables []protocol.Table, file string, err error) {
	if c.File != "" {
		beside := filepath.Join(filepath.Dir(c.File), "catalog.ini")
		if _, err := os.Stat(beside); !errors.Is(err, os.ErrNotExist) {
			file = beside
		}
	}
	tables, err = LoadCatalog(file)
	return tables, file, err
}

// loader fills a Config from one source after the other and collects their faults.
type loader struct {
	c      *Config
	keys   []Key
	faults []error
}

// file reads the values of a configuration file.
func (l *loader) file(data []byte, source string) {
	sections, err := parseINI(data, source)
	if err != nil {
		l.faults = append(l.faults, err)
		return
	}
	for _, s := range sections {
		switch {
		case s.name == "database":
			l.c.Warnings = append(l.c.Warnings, source+": [database] is ignored: rows are stored in server.data_dir, not in a "+
				"database server")
		case s.name == noSection:
			l.fault(fmt.Errorf("%s: %w: %s appears before the first [section]",
				source, ErrUnknownSection, oneLine(s.values[0].key)))
		case !l.hasSection(s.name):
			l.fault(&Error{Source: source, Section: s.name, NoValue: true, Err: l.unknownSection(s.name)})
		default:
			for _, v := range s.values {
				l.assign(s.name, v.key, v.text, origin{source: source, shown: "file " + source, builtin: l.c.File == ""})
			}
		}
	}
}

// flags reads the values of -set flags.
func (l *loader) flags(set []string) {
	for _, entry := range set {
		name, value, ok := strings.Cut(entry, "=")
		section, key, dotted := strings.Cut(strings.TrimSpace(name), ".")
		if !ok || !dotted {
			l.fault(fmt.Errorf("-set %q: %w: expected section.key=value", shorten(withoutPassword(name)), ErrSyntax))
			continue
		}
		if !l.hasSection(section) {
			l.fault(&Error{Source: "-set", Section: section, NoValue: true, Err: l.unknownSection(section)})
			continue
		}
		l.assign(section, key, strings.TrimSpace(value), origin{source: "-set", shown: "flag -set"})
	}
}

// assign sets a key, or adds a fault.
func (l *loader) assign(section, name, text string, from origin) {
	i := slices.IndexFunc(l.keys, func(k Key) bool { return k.Section == section && k.Name == name })
	if i < 0 {
		l.fault(&Error{Source: from.source, Section: section, Key: name, NoValue: true, Err: l.unknownKey(section, name)})
		return
	}
	k := &l.keys[i]
	if !k.set(text) {
		err := badValue(k, text)
		err.Source = from.source
		l.fault(err)
		return
	}
	if k.ZeroIsDefault && k.isZero() {
		k.set(k.Default)
		from.zero = true
		l.c.Warnings = append(l.c.Warnings, fmt.Sprintf("%s: [%s] %s = %q means the default, %s", from.source, section, name, text, k.Default))
	}
	l.c.origins[k.id()] = from
}

func (l *loader) fault(err error) { l.faults = append(l.faults, err) }

// badValue returns the error for a value that the key does not accept.
func badValue(k *Key, text string) *Error {
	return &Error{Section: k.Section, Key: k.Name, Value: k.shown(text),
		Err: fmt.Errorf("%w: expected %s", ErrBadValue, k.expect())}
}
