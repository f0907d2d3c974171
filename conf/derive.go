package conf

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strings"
)

// Offsets of the native and replication port from the HTTP port, for a configuration that gives
// only `port`, and the least port to which they apply.
const (
	nativeBelow      = 1000
	gatewayAbove     = 100
	replicationBelow = 2000
	leastDeriving    = 2001
)

// derive sets keys that the reference's files do not have: the native and replication ports follow
// the HTTP port, and the data directory follows the service name and port. A value from a built-in
// file is replaced if the HTTP port was given, also as 0.
func (c *Config) derive() {
	s := &c.Server
	from, given := c.given("server.port")
	if given {
		native, replication := s.Port-nativeBelow, s.Port-replicationBelow
		if s.Mode == Gateway {
			native = s.Port + gatewayAbove
		}
		c.derivePort("server.native_port", &s.NativePort, native, from)
		if s.Mode.replicated() {
			c.derivePort("server.replication_port", &s.ReplicationPort, replication, from)
		}
	}
	c.deriveDataDir()
	c.deriveExpect()
	c.deriveLongQueries()
	c.deriveCaches()
}

// deriveLongQueries removes the default of max_long_queries if max_queue_age is 0, which means
// that no request is rejected for having to wait.
func (c *Config) deriveLongQueries() {
	const key = "limits.max_long_queries"
	if _, given := c.given(key); given || c.Limits.MaxQueueAge != 0 {
		return
	}
	from := c.origins["limits.max_queue_age"]
	c.Limits.MaxLongQueries = 0
	c.origins[key] = origin{source: from.source + " (by limits.max_queue_age)", shown: "by limits.max_queue_age, " + from.shown}
}

// given returns the source of a key's value, and reports whether it is other than a built-in file.
func (c *Config) given(key string) (from origin, ok bool) {
	from, ok = c.origins[key]
	return from, ok && !from.builtin
}

// ColumnsGiven reports whether [memory] columns is set. Its default is no limit for the time index.
func (c *Config) ColumnsGiven() bool {
	_, ok := c.given("memory.columns")
	return ok
}

// BootstrapsWithData reports whether the node may create a cluster from imported, restored or
// standalone data although [server] bootstrap is not true. That holds for a master whose
// configuration neither sets the key nor names a cluster to join, like those of the legacy server.
func (c *Config) BootstrapsWithData() bool {
	_, set := c.origins[bootstrapKey]
	return !set && c.Server.Mode == Master && c.Cluster.ID == ""
}

const bootstrapKey = "server.bootstrap"

// derivePort sets a port that was not given: it inherits 0 and off from the HTTP port, and is
// derived if that is great enough.
func (c *Config) derivePort(key string, p *Port, derived Port, from origin) {
	own, known := c.origins[key]
	if known && (!own.builtin || c.Server.Port == PortOff) {
		return
	}
	switch {
	case c.Server.Port <= PortAny:
		derived = c.Server.Port
	case c.Server.Port < leastDeriving:
		return
	}
	*p = derived
	c.origins[key] = origin{source: from.source + " (by server.port)", shown: "by server.port, " + from.shown}
}

// deriveDataDir sets the data directory by service name and port if no source gives one.
func (c *Config) deriveDataDir() {
	s := &c.Server
	_, named := c.given("server.service_name")
	_, ported := c.given("server.port")
	if _, known := c.origins[dataDirKey]; known || s.Mode == Gateway || !named && !(ported && s.Port.Fixed()) {
		return
	}
	name := s.dirName()
	if s.Port.Fixed() {
		name = fmt.Sprintf("%s-%d", name, s.Port)
	}
	s.DataDir = "./data/" + name
	c.origins[dataDirKey] = origin{source: sourceName(c.File, c.builtin) + " (" + byNameAndPort + ")", shown: byNameAndPort}
}

const (
	dataDirKey    = "server.data_dir"
	byNameAndPort = "by server.service_name and server.port"
)

// dirName returns the service name as the name of a directory.
func (s *Server) dirName() string {
	return cmp.Or(strings.Trim(strings.NewReplacer("/", "-", `\`, "-").Replace(s.ServiceName), ". "), string(s.Mode))
}

// DataDirGiven reports whether a file, the environment or a flag sets the data directory. Otherwise
// the directory changes with the service name and the port.
func (c *Config) DataDirGiven() bool {
	from, set := c.origins[dataDirKey]
	return set && from.shown != byNameAndPort
}

// endsWithPort matches the name of a directory that was derived from a service name and a port.
var endsWithPort = regexp.MustCompile(`.-[0-9]{1,5}$`)

// MayHaveDerived reports whether a directory of this name could have been the node's data directory
// before its service name or its port changed.
func (c *Config) MayHaveDerived(name string) bool {
	return endsWithPort.MatchString(name) || name == c.Server.dirName() || name == path.Base(Default().Server.DataDir)
}
