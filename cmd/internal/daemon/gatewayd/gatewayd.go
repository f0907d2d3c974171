// Package gatewayd runs a gateway as a process: it derives the options from the configuration,
// opens the gateway and its ports, and drains it when the process is told to end.
package gatewayd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/gateway"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/cluster/discovery"
	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
	"github.com/kamaitachi/kamaitachi/internal/cluster/roster"
	"github.com/kamaitachi/kamaitachi/internal/cluster/transport"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/sys/maxprocs"
	"github.com/kamaitachi/kamaitachi/internal/sys/private"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// gatewayPrefix is a prefix under which a gateway serves every path a second time.
const gatewayPrefix = "/data"

// Serve runs a gateway until ctx ends, then drains it.
func Serve(ctx context.Context, r *daemon.Running, s command.Streams) error {
	c, log := r.Conf(), r.Logger
	private.File(c.Etcd.LastKnown, log)
	defer maxprocs.Adapt()()
	guard, err := daemon.OpenGuard(r)
	if err != nil {
		return err
	}
	defer guard.Close()
	endUsers, err := daemon.OpenEndUsers(r)
	if err != nil {
		return err
	}
	defer endUsers.Close()
	tls, err := daemon.OpenTLS(r)
	if err != nil {
		return err
	}
	var observed *reqtrace.Requests
	stopTraces, err := daemon.Observe(r, "kamaitachi-gateway", s.Version, &observed)
	if err != nil {
		return err
	}
	defer stopTraces()
	g := &running{sample: r.Sample, endUsers: endUsers}
	if err := g.open(c, access{guard, tls, observed}, s.Env, log); err != nil {
		return errors.Join(err, g.shutdown(context.Background()))
	}
	g.Follow(r)
	holding, stopHolding := context.WithCancel(ctx)
	defer stopHolding()
	go daemon.HoldLimit(holding, c.Memory.Limit, func() int64 { return 0 }, s.Env)
	log.Info("the gateway is listening", "at", g.Addrs, "waits_for", g.gateway.WaitsFor())
	if g.gateway.AwaitReady(ctx) == nil { // otherwise ctx has ended
		log.Info("the gateway is serving requests")
		daemon.PrintReady(s.Out, g.Addrs...)
	}
	failed := g.Wait(ctx, g.gateway.Done())
	log.Info("the gateway is draining")
	drain, cancel := context.WithTimeout(context.Background(), daemon.DrainWait)
	defer cancel()
	if err := errors.Join(failed, g.shutdown(drain)); err != nil {
		return err
	}
	log.Info("the gateway has stopped")
	return nil
}

// running is a gateway with its ports.
type running struct {
	daemon.Fronts
	gateway  *gateway.Gateway
	etcd     *registry.Registry // nil if the configuration names the nodes
	sample   httpcompat.Sample
	endUsers *enduser.Authority
}

// access is what all ports of a gateway have in common.
type access struct {
	guard   *auth.Guard
	tls     *certs.Store
	observe *reqtrace.Requests
}

// open opens the gateway and its ports. It does not wait for any node.
func (r *running) open(c *conf.Config, a access, env []string, log *slog.Logger) (err error) {
	o := gatewayOptions(c, log)
	if err := limitMemory(&o, c, env, log); err != nil {
		return err
	}
	o.Guard, o.TLS, o.Client.TLS, o.Observe = a.guard, a.tls, a.tls, a.observe
	if o.Client.Credentials.Token, err = daemon.Token(c); err != nil {
		return err
	}
	switch {
	case len(c.Gateway.Nodes) > 0:
	case c.FixedPeers():
		o.Client.Discovery = discovery.OfPeers(&roster.Roster{Peers: c.Cluster.Peers, TLS: a.tls}, log)
		o.WaitsFor = "one of the peers " + strings.Join(c.Cluster.Peers, ", ")
	default:
		if r.etcd, err = discovery.Open(c, log); err != nil {
			return err
		}
		o.Client.Discovery = discovery.Of(r.etcd)
		o.WaitsFor = "the nodes of cluster " + c.Cluster.Name + " in etcd at " + strings.Join(c.Etcd.Endpoints, ", ")
	}
	p, err := openPorts(&o, c, log)
	if err != nil {
		return err
	}
	if r.gateway, err = gateway.Open(o); err != nil {
		return err
	}
	return r.listen(c, log, p, o.Limits.Memory)
}

// listen opens the ports besides the native one.
func (r *running) listen(c *conf.Config, log *slog.Logger, p *daemon.Ports, m *netloop.Memory) error {
	r.AddNative(r.gateway.Addr(), p)
	if err := r.ListenAdmin(c, p, log); err != nil || !c.Server.Port.On() {
		return err
	}
	o := p.JSON(daemon.JSONOptions(c, log))
	o.Prefix, o.Sample, o.EndUsers = gatewayPrefix, r.sample, r.endUsers
	o.Memory = m
	o.Loops = r.gateway.Loops()
	o.Breaker = nil // the gateway has one for each node and operation
	o.UpdateTimeout = c.Gateway.Timeout
	json, err := httpcompat.Listen(c.Server.Port.Addr(c.Server.Bind), r.gateway, o)
	if err != nil {
		return err
	}
	r.ServeJSON(json, p)
	return nil
}

// shutdown drains the ports, then the gateway, as far as they are open.
func (r *running) shutdown(ctx context.Context) error {
	err := r.Shutdown(ctx)
	if r.gateway != nil {
		err = errors.Join(err, r.gateway.Shutdown(ctx))
	}
	if r.etcd != nil {
		err = errors.Join(err, r.etcd.Close())
	}
	if err != nil {
		return fmt.Errorf("drain: %w", err)
	}
	return nil
}

// dialWait bounds an attempt to connect to a node. It is short, because a node that accepts a
// connection without answering HELLO hangs, and other nodes can answer.
const dialWait = 2 * time.Second

// gatewayOptions returns the options of the gateway.
func gatewayOptions(c *conf.Config, log *slog.Logger) gateway.Options {
	o := gateway.Options{
		Logger: log, Insecure: c.Server.Insecure, Limits: daemon.NativeLimits(&c.Limits),
		Client: transport.Options{
			Addresses: c.Gateway.Nodes,
			Timeouts:  transport.Timeouts{Request: c.Gateway.Timeout, Dial: dialWait},
			Pool:      transport.Pool{Conns: c.Gateway.Connections, MaxReply: int(c.Limits.MaxReply)},
			Breaker: breaker.Options{Window: c.Breaker.Window, MinRequests: c.Breaker.Requests,
				FailurePercent: c.Breaker.FailurePercent, Pause: c.Breaker.Pause, Probes: c.Breaker.Probes},
		},
	}
	if c.Server.NativePort.On() {
		o.Listen = c.Server.NativePort.Addr(c.Server.Bind)
	}
	return o
}
