package daemon

import (
	"log/slog"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
)

// File descriptors that every program reserves, besides those that depend on the configuration.
const (
	runtimeFiles = 8  // standard streams, and the Go runtime's own
	logFiles     = 2  // the log file, and the next one while it is rotated
	workFiles    = 24 // short-lived ones: connections being accepted or handed over, files being read
	adminSockets = 16 // connections to the admin port

	// ListenerFiles is for one port: listeners at 127.0.0.1 and ::1, and for each a connection that
	// waits for a slot.
	ListenerFiles = 4
	// KnownNodes is the least number of nodes that the file descriptors of a program must allow.
	KnownNodes = 8
)

// EtcdFiles returns the most file descriptors that a client of etcd has: one connection to each
// member, which may be dialed at two addresses at once.
func EtcdFiles(c *conf.Config) int { return 2 * len(c.Etcd.Endpoints) }

// Ports are the ports of a program with their share of the file descriptors. A port that is off is
// nil.
type Ports struct {
	Native, HTTP *sockets.Port
	Known        sniff.Ports  // for messages to clients at the wrong port
	Guard        *auth.Guard  // nil = no port asks for credentials
	TLS          *certs.Store // nil = no port is encrypted
	Observe      *reqtrace.Requests
	Sample       httpcompat.Sample  // nil = the program has none
	EndUsers     *enduser.Authority // nil = their tokens are rejected
}

// JSON adds the share of the HTTP port and what all ports have in common to the options of the JSON
// endpoints.
func (p *Ports) JSON(o httpcompat.Options) httpcompat.Options {
	o.Sockets, o.MaxConnections, o.Ports, o.Guard, o.TLS, o.Observe = p.HTTP.Slots, p.HTTP.Serve, &p.Known, p.Guard, p.TLS, p.Observe
	o.Sample, o.EndUsers = p.Sample, p.EndUsers
	return o
}

// list returns the ports that are on.
func (p *Ports) list() (list []*sockets.Port) {
	for _, port := range []*sockets.Port{p.Native, p.HTTP} {
		if port != nil {
			list = append(list, port)
		}
	}
	return list
}

// NewPorts returns the ports of a program, and reserves the descriptors that it needs in any case.
func NewPorts(c *conf.Config, b *sockets.Budget) *Ports {
	p := &Ports{}
	if c.Server.NativePort.On() {
		p.Native = &sockets.Port{Name: "native", Want: c.Limits.MaxConnections}
	}
	if c.Server.Port.On() {
		p.HTTP = &sockets.Port{Name: "http", Want: c.Limits.MaxConnections}
	}
	engines := len(p.list())
	b.Reserve("runtime", runtimeFiles)
	b.Reserve("event loops", 3*maxprocs.Processors*engines) // two of gnet, and one to yield
	b.Reserve("listeners", ListenerFiles*engines)
	b.Reserve("log", logFiles)
	b.Reserve("work", workFiles)
	if c.Server.AdminPort.On() {
		b.Reserve("admin port", ListenerFiles+adminSockets)
	}
	return p
}

// fewConnections is the number of connections to a port below which the program warns.
const fewConnections = 1024

// Divide divides the rest of the budget among the ports, and logs it.
func (p *Ports) Divide(b *sockets.Budget, log *slog.Logger) error {
	list := p.list()
	if err := b.Divide(list); err != nil {
		return err
	}
	level := log.Info
	if p.Few() != nil {
		level = log.Warn
	}
	level("file descriptors", b.Attrs(list)...)
	return nil
}

// Few returns a port that serves few connections for want of file descriptors, or nil.
func (p *Ports) Few() *sockets.Port {
	for _, port := range p.list() {
		if port.Serve < min(port.Want, fewConnections) {
			return port
		}
	}
	return nil
}
