// Package noded runs a node as a process: it derives the options from the configuration, opens the
// node and its ports, registers it with its cluster, and drains it when the process is told to end.
package noded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/membership"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/nodehttp"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/server"
	"github.com/kamaitachi/kamaitachi/server/replica"
)

// Serve runs a node until ctx ends, then drains it.
func Serve(ctx context.Context, r *daemon.Running, s command.Streams) error {
	c, log := r.Conf(), r.Logger
	if err := prepareFiles(c, log); err != nil {
		return err
	}
	o, err := nodeOptions(c, log)
	if err != nil {
		return err
	}
	o.Program = s.Version
	closeShared, err := openShared(r, s, &o)
	if err != nil {
		return err
	}
	defer closeShared()
	endUsers, err := daemon.OpenEndUsers(r)
	if err != nil {
		return err
	}
	defer endUsers.Close()
	if err := limitHeap(&o, c, s.Env, log); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var m *membership.Membership
	if c.Server.Mode != conf.Standalone {
		if m, err = membership.Open(c, s.Version, o.TLS, log); err != nil {
			return err
		}
		defer m.Close()
		if err := logOptions(ctx, stop, &o, c, m); err != nil {
			return err
		}
	}
	p, err := openPorts(&o, c, log)
	if err != nil {
		return err
	}
	p.Sample, p.EndUsers = r.Sample, endUsers
	if p.starting, err = listenStarting(&o, c, m, p, log); err != nil {
		return err
	}
	defer closeStarting(p.starting)
	if p.starting != nil {
		o.HTTP = p.starting.Addr().String()
	}
	n, err := openUntil(ctx, o, c, m, p)
	switch {
	case ctx.Err() != nil && err != nil:
		return failureOf(ctx) // nil if it was told to end while it was opening
	case err != nil:
		return damageHint(memoryHint(err, c), c)
	}
	n.Follow(r)
	defer n.announce(ctx, r, s.Out, o.Dir)()
	go daemon.HoldLimit(ctx, c.Memory.Limit, n.node.OffHeapBytes, s.Env)
	return n.serve(ctx, s.Env, log)
}

// CheckDataDir returns an error if the data directory is a database file, or if it is new only
// because the node's name or port has changed. The error has the remedy that suits the node's mode.
func CheckDataDir(c *conf.Config) error {
	if c.Server.Mode == conf.Slave && !c.OnJetStream() {
		return filekind.CheckSlaveDir(c.Server.DataDir)
	}
	if err := filekind.CheckDataDir(c.Server.DataDir); err != nil {
		return err
	}
	return checkDerivedDir(c)
}

// prepareFiles checks the data directory and restricts the node's files to their owner.
func prepareFiles(c *conf.Config, log *slog.Logger) error {
	if err := CheckDataDir(c); err != nil {
		return err // before its mode is changed
	}
	if err := RaiseFileSize(log); err != nil {
		return err
	}
	private.Tree(c.Server.DataDir, log)
	private.File(c.Cache.SnapshotPath, log)
	private.File(c.Etcd.LastKnown, log)
	return nil
}

// openShared opens what all ports of a node have in common.
func openShared(r *daemon.Running, s command.Streams, o *server.Options) (closeAll func(), err error) {
	if o.Guard, err = daemon.OpenGuard(r); err != nil {
		return nil, err
	}
	if o.TLS, err = daemon.OpenTLS(r); err != nil {
		o.Guard.Close()
		return nil, err
	}
	stopTraces, err := daemon.Observe(r, "kamaitachi", s.Version, &o.Observe)
	if err != nil {
		o.Guard.Close()
		return nil, err
	}
	return func() {
		stopTraces()
		o.Guard.Close()
	}, nil
}

// serve answers until ctx ends, then drains the node.
func (r *running) serve(ctx context.Context, env []string, log *slog.Logger) error {
	defer maxprocs.Adapt()() // not before: loading holds all places, and leaves no event loop waiting
	paced, stopPacing := context.WithCancel(ctx)
	defer stopPacing()
	go paceCollector(paced, env)
	failed := r.Wait(ctx, r.node.Done())
	log.Info("the node is draining")
	drain, cancel := context.WithTimeout(context.Background(), daemon.DrainWait)
	defer cancel()
	err := r.shutdownWithin(drain)
	if r.waitedForSpace(err) {
		log.Warn("the disk is full and the node stops without responding to the writes that wait for space; acknowledged "+
			"writes are on disk", "error", err)
		err = nil
	}
	if err := errors.Join(failed, failureOf(ctx), err); err != nil {
		return err
	}
	log.Info("the node has stopped")
	return nil
}

// waitedForSpace reports whether a shutdown that returned err ran out of time while a write waits
// for space on a full disk. Such a write cannot be answered, which is not a failure of the node.
func (r *running) waitedForSpace(err error) bool {
	return r.node.WaitsForSpace() && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errNotClosed))
}

// openWait bounds how long a node that is told to end waits for files that are being opened or
// closed.
const openWait = 3 * time.Second

// openUntil is open, but returns when ctx ends, even if a hanging disk blocks open. The files are
// then left as after a crash.
func openUntil(ctx context.Context, o server.Options, c *conf.Config, m *membership.Membership, p *ports) (*running, error) {
	type opened struct {
		n   *running
		err error
	}
	done := make(chan opened, 1)
	go func() {
		n, err := open(o, c, m, p)
		done <- opened{n, err}
	}()
	select {
	case r := <-done:
		return r.n, r.err
	case <-ctx.Done():
	}
	select {
	case r := <-done:
		return r.n, r.err
	case <-time.After(openWait):
		o.Logger.Warn("the node was stopped while opening its files and does not wait for them", "dir", o.Dir)
		return nil, ctx.Err()
	}
}

// ports are the ports of a node.
type ports struct {
	*daemon.Ports
	starting *httpcompat.Starting // answers while the node opens; nil = the port is off
	dialer   *sockets.Dialer      // for other nodes; nil = standalone
}

// running is an open node with its ports.
type running struct {
	daemon.Fronts
	node      *server.Node
	backend   *nodehttp.Backend
	member    *membership.Membership // nil = standalone
	forwarder *nodehttp.Forwarder    // nil = standalone
}

// open opens a node and its ports, and registers it if it belongs to a cluster.
func open(o server.Options, c *conf.Config, m *membership.Membership, p *ports) (_ *running, err error) {
	token := ""
	if m != nil {
		if token, err = daemon.Token(c); err != nil {
			return nil, err
		}
		if o.Cluster != nil {
			o.Cluster.Token, o.Cluster.NativeDial = token, p.dialer.DialContext
		}
	}
	node, err := server.Open(o)
	if errors.Is(err, replica.ErrHasData) && (c.Server.Bootstrap || c.BootstrapsWithData()) && !c.FixedPeers() {
		return nil, fmt.Errorf("%w. It cannot bootstrap, because etcd has a cluster from an earlier start or from another master: to "+
			"replace that cluster, stop all nodes, run `kamaitachi member forget-cluster`, start this node again and the others with new "+
			"directories, and restart the gateways", err)
	}
	if err != nil {
		return nil, err
	}
	r := &running{node: node, member: m}
	defer func() {
		if err != nil {
			r.forwarder.Close()
			err = errors.Join(err, node.Close())
		}
	}()
	if m != nil {
		if r.forwarder, err = nodehttp.OpenForwarder(node, token, p.dialer.DialContext, o.TLS, o.Logger); err != nil {
			return nil, err
		}
	}
	if err := r.listen(o, c, p); err != nil {
		return nil, err
	}
	if m == nil {
		return r, nil
	}
	return r, m.Begin(node, r.Address("http"), r.Address("admin"))
}

// listen opens the ports besides the native one.
func (r *running) listen(o server.Options, c *conf.Config, p *ports) error {
	r.AddNative(r.node.Addr(), p.Ports)
	backend := &nodehttp.Backend{Node: r.node, Forwarder: r.forwarder}
	r.backend = backend
	if replication := r.node.Replication(); replication != "" {
		r.Addrs = append(r.Addrs, "replication="+replication)
	}
	if r.member != nil {
		backend.Listed = r.member.Check
	}
	if err := r.ListenAdmin(c, p.Ports, o.Logger); err != nil {
		return err
	}
	endpoints := daemon.JSONOptions(c, o.Logger)
	endpoints.Memory = o.Limits.Memory
	if !c.Server.Port.On() {
		h, err := httpcompat.NewHandler(backend, endpoints)
		if err == nil {
			backend.AnswerGateways(h)
		}
		return err
	}
	json, err := listenAfter(p, backend, c, endpoints)
	if err != nil {
		return err
	}
	backend.AnswerGateways(json.Handler())
	r.ServeJSON(json, p.Ports)
	return nil
}

// shutdown drains the ports, then the node. A node of a cluster first leaves the list of nodes and
// hands over leadership, so that writes go on while it drains.
func (r *running) shutdown(ctx context.Context) error {
	if r.member != nil {
		r.member.Leave()
	}
	r.node.HandOver()
	err := r.Shutdown(ctx)
	r.forwarder.Close()
	if err = errors.Join(err, r.node.Shutdown(ctx)); err != nil {
		return fmt.Errorf("drain: %w", err)
	}
	return nil
}

// shutdownWithin is shutdown, but returns errNotClosed if the disk hangs for openWait after ctx has
// ended.
func (r *running) shutdownWithin(ctx context.Context) error {
	done := make(chan error, 1)
	go func() { done <- r.shutdown(ctx) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return err
	case <-time.After(openWait):
		return errNotClosed
	}
}

var errNotClosed = errors.New("the node could not close its files in time: the disk hangs; acknowledged writes are on disk")

// nodeOptions returns the options of the node.
func nodeOptions(c *conf.Config, log *slog.Logger) (server.Options, error) {
	tables, file, err := c.Catalog()
	if err != nil {
		return server.Options{}, fmt.Errorf("catalog: %w", err)
	}
	if file != "" {
		log.Debug("catalog for an empty store", "catalog", file)
	}
	o := server.Options{
		Dir: c.Server.DataDir, Catalog: tables, Role: string(c.Server.Mode), Insecure: c.Server.Insecure, Logger: log,
		Limits: daemon.NativeLimits(&c.Limits), HoldRelease: c.Cluster.HoldRelease,
	}
	o.Engine.ScreenCost, o.Engine.MaxLongQueries = int64(c.Limits.ScreenCost), c.Limits.MaxLongQueries
	o.Engine.PanelCost = int64(c.Limits.PanelCost)
	memoryOptions(&o, c, log)
	if c.Server.NativePort.On() {
		o.Listen = c.Server.NativePort.Addr(c.Server.Bind)
	}
	return o, nil
}
