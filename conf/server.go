package conf

import (
	"fmt"
	"net"
	"net/netip"
)

// Mode is the role of a program.
type Mode string

// The modes.
const (
	Standalone Mode = "standalone" // a single node without etcd and replication
	Master     Mode = "master"     // a node that prefers to lead and may found a cluster
	Slave      Mode = "slave"      // a node that follows
	Gateway    Mode = "gateway"    // a stateless gateway
)

// replicated reports whether the mode is that of a node in a cluster.
func (m Mode) replicated() bool { return m == Master || m == Slave }

// Server is [server].
type Server struct {
	Mode            Mode
	Bind            string // address of every listener, without port
	Insecure        bool   // Bind may be beyond loopback where a port asks for no credentials
	Port            Port   // HTTP
	NativePort      Port
	ReplicationPort Port
	AdminPort       Port
	Expect          int // number of voters
	ServiceName     string
	ServiceAddr     string // host:port
	ReplicationAddr string // host:port; "" = Host and ReplicationPort
	Voter           bool
	Bootstrap       bool
	DataDir         string // a directory
}

func (s *Server) keys() []Key {
	return []Key{
		{Name: "mode", Default: "standalone", Doc: "Role of the program.",
			setting: choiceSetting[Mode]{&s.Mode, []Mode{Standalone, Master, Slave, Gateway}}},
		{Name: "bind", Default: "localhost", Doc: "Address of every listener: an IP address, or `localhost` for both 127.0.0.1 and ::1. " +
			"A non-loopback address requires `[auth] users_file` and `[tls]`, or `insecure = true` without users.",
			setting: textSetting{&s.Bind, true, "an IP address or localhost"}},
		{Name: "insecure", Default: "false", Doc: "Allow listening on a non-loopback address without authentication: anyone who can " +
			"reach the port can read and write everything. A warning is logged at each start.",
			setting: boolSetting{&s.Insecure}},
		{Name: "port", Default: "8080", Doc: "HTTP port. For every port, `0` means any free port and `off` means none.",
			setting: portSetting{&s.Port}},
		{Name: "native_port", Default: "7080", Doc: "Port of the native protocol. If only `port` is given and greater than 2000, this is " +
			"`port` - 1000 (gateway: `port` + 100); `0` and `off` are inherited.", setting: portSetting{&s.NativePort}},
		{Name: "replication_port", Default: "6080", Doc: "Port for replication between nodes; only masters and slaves open it. If only `port` is " +
			"given and greater than 2000, this is `port` - 2000; `0` and `off` are inherited.",
			setting: portSetting{&s.ReplicationPort}},
		{Name: "admin_port", Default: "off", Doc: "Port for profiling (pprof) and administration.",
			setting: portSetting{&s.AdminPort}},
		{Name: "expect", Default: "1", Doc: "Number of voters that must have joined before writes are accepted. A standalone node has " +
			"one. With fixed peers, the default is their number.",
			setting: countSetting{&s.Expect, 1, maxVoters}},
		{Name: "service_name", Default: "kamaitachi", Doc: "Name of the program in lists of nodes.",
			setting: textSetting{&s.ServiceName, true, "a name"}},
		{Name: "service_addr", Default: "", Doc: "HTTP address advertised to others; its host also applies to the other ports. Empty = " +
			"`bind` and `port`.",
			setting: addrSetting{&s.ServiceAddr}},
		{Name: "replication_addr", Default: "", Doc: "Address at which other nodes reach the replication port, if it is behind a proxy " +
			"or a port mapping. Empty = the host of `service_addr`, or `bind`, and `replication_port`.",
			setting: addrSetting{&s.ReplicationAddr}},
		{Name: "voter", Default: "true", Doc: "Whether the node counts towards the write quorum. A non-voter only serves reads.",
			setting: boolSetting{&s.Voter}},
		{Name: "bootstrap", Default: "false", Doc: "Create a cluster if the node has no cluster data and etcd has no cluster with the " +
			"name in `[cluster]`. If several nodes try, an etcd transaction lets one create the cluster, and the others join it. It is " +
			"safe to leave true. If the key is not set at all, a master creates the cluster only if its directory has imported, restored or " +
			"standalone data, and `cluster.id` is empty. An explicit `false` forbids that too.",
			setting: boolSetting{&s.Bootstrap}},
		{Name: "data_dir", Default: "./data/standalone", Doc: "Directory of the node's data; `-db` overrides it. A gateway has none. If " +
			"it is not set but `service_name` or `port` is, it is `./data/SERVICE_NAME-PORT`. Without this key, a standalone " +
			"node refuses to start in a new directory while another such directory has data that no node uses.",
			setting: textSetting{&s.DataDir, true, "a directory"}},
	}
}

// Validate checks every value, that no two listeners have the same port, and that keys of one mode
// are not given for another.
func (s *Server) Validate() error {
	if err := checkBounds("server", s.keys()); err != nil {
		return err
	}
	if err := s.validateBind(); err != nil {
		return err
	}
	if err := s.validateMode(); err != nil {
		return err
	}
	return s.validatePorts()
}

func (s *Server) validateBind() error {
	if _, err := netip.ParseAddr(s.Bind); err != nil && s.Bind != localhost {
		return s.errorAt("bind", s.Bind, "%w: expected an IP address or localhost", ErrBadValue)
	}
	return nil
}

// localhost stands for both loopback addresses.
const localhost = "localhost"

// Loopback reports whether only programs on this machine reach the listeners.
func (s *Server) Loopback() bool {
	ip, err := netip.ParseAddr(s.Bind)
	return s.Bind == localhost || err == nil && ip.Unmap().IsLoopback()
}

func (s *Server) validateMode() error {
	switch {
	case s.Mode == Standalone && s.Expect != 1:
		return s.errorAt("expect", fmt.Sprint(s.Expect), "%w: a standalone node has one voter; expected 1", ErrConflict)
	case s.Bootstrap && s.Mode != Master:
		return s.errorAt("bootstrap", "true", "%w: only a master can bootstrap a cluster, and mode is %s", ErrConflict, s.Mode)
	case s.Mode == Master && !s.Voter:
		return s.errorAt("voter", "false", "%w: a master must be a voter; for a read replica, use mode slave", ErrConflict)
	case s.Mode.replicated() && !s.NativePort.On():
		return s.errorAt("native_port", "off", "%w: a %s needs it, for gateways and writes; expected a port", ErrConflict, s.Mode)
	case s.Mode.replicated() && s.ServiceAddr == "" && s.bindsAll():
		return s.errorAt("service_addr", "", "%w: others cannot reach a %s at %s; expected a reachable host:port",
			ErrConflict, s.Mode, s.Bind)
	case !s.Port.On() && !s.NativePort.On():
		return s.errorAt("native_port", "off", "%w: port is off too, so nothing could reach the program", ErrConflict)
	}
	return nil
}

// bindsAll reports whether Bind means every address of the machine, so that others cannot use it.
func (s *Server) bindsAll() bool {
	ip, err := netip.ParseAddr(s.Bind)
	return err == nil && ip.Unmap().IsUnspecified()
}

// Host returns the host at which others reach the program: that of ServiceAddr, or else Bind, with
// 127.0.0.1 for localhost.
func (s *Server) Host() string {
	if host, _, err := net.SplitHostPort(s.ServiceAddr); err == nil {
		return host
	}
	if s.Bind == localhost {
		return "127.0.0.1"
	}
	return s.Bind
}

func (s *Server) validatePorts() error {
	taken := map[Port]string{}
	for _, l := range []struct {
		key  string
		port Port
		open bool
	}{
		{"port", s.Port, true},
		{"native_port", s.NativePort, true},
		{"replication_port", s.ReplicationPort, s.Mode.replicated()},
		{"admin_port", s.AdminPort, true},
	} {
		if !l.open || l.port <= PortAny {
			continue
		}
		if other, ok := taken[l.port]; ok {
			return s.errorAt(l.key, l.port.String(), "%w: %s uses the same port", ErrConflict, other)
		}
		taken[l.port] = l.key
	}
	return nil
}

func (s *Server) errorAt(key, value, format string, args ...any) error {
	return &Error{Section: "server", Key: key, Value: value, Err: fmt.Errorf(format, args...)}
}
