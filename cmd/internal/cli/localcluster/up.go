package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

// Up starts the members that do not run yet: an etcd unless one answers, the nodes, and the gateway
// if it is wanted. It returns when all of them are ready and the generated market is loaded, if
// that is wanted. If it fails or ctx ends, it ends the members that it started, except after
// ErrLost: the remedy for that error needs etcd.
func (c *Cluster) Up(ctx context.Context) error {
	err := c.up(ctx)
	if err == nil || errors.Is(err, ErrLost) {
		return err
	}
	for i := len(c.started) - 1; i >= 0; i-- {
		// Members are ended even if ctx has ended.
		if _, ending := c.started[i].stop(context.WithoutCancel(ctx)); ending != nil {
			err = errors.Join(err, ending)
		}
	}
	return err
}

func (c *Cluster) up(ctx context.Context) error {
	for _, dir := range []string{"data", "logs"} {
		if err := os.MkdirAll(c.path(dir), 0o700); err != nil {
			return err
		}
	}
	if c.nats != nil {
		if err := c.prepareShards(ctx); err != nil {
			return err
		}
	}
	if err := c.finishReset(ctx); err != nil {
		return err
	}
	for _, m := range c.wanted() {
		if err := m.load(true); err != nil {
			return err
		}
	}
	if err := c.startNATS(ctx); err != nil {
		return err
	}
	if err := c.startEtcd(ctx); err != nil {
		return err
	}
	if err := c.checkNotLost(ctx); err != nil {
		return err
	}
	// All nodes start at once: a new cluster is ready when all voters have joined.
	nodes := c.nodes[:c.o.Nodes]
	for _, m := range nodes {
		if err := m.start(); err != nil {
			return err
		}
	}
	for _, m := range nodes {
		if err := m.awaitReady(ctx); err != nil {
			return err
		}
	}
	if err := c.awaitPeers(ctx); err != nil {
		return err
	}
	if c.o.Market {
		if err := c.loadMarket(ctx); err != nil {
			return err
		}
	}
	if !c.o.Gateway {
		return nil
	}
	if err := c.gateway.start(); err != nil {
		return err
	}
	return c.gateway.awaitReady(ctx)
}

// wanted returns the nodes, and the gateway if it is wanted.
func (c *Cluster) wanted() []*member {
	wanted := append([]*member(nil), c.nodes[:c.o.Nodes]...)
	if c.o.Gateway {
		wanted = append(wanted, c.gateway)
	}
	return wanted
}

// endpoints returns the addresses at which the nodes expect etcd.
func (c *Cluster) endpoints() []string { return c.nodes[0].config.Etcd.Endpoints }

// startEtcd starts an etcd unless one answers at those addresses.
func (c *Cluster) startEtcd(ctx context.Context) error {
	endpoints := c.endpoints()
	for _, e := range endpoints {
		if _, err := ask(ctx, web, etcdURL(e)); err == nil {
			c.say("etcd is running at %s", e)
			return nil
		}
	}
	host, _, err := net.SplitHostPort(endpoints[0])
	if err != nil {
		return fmt.Errorf("%w: etcd endpoint %q: %w", ErrOptions, endpoints[0], err)
	}
	if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return fmt.Errorf("etcd does not respond at %s, which is another machine: start it there, or set [etcd] endpoints in %s: %w",
			strings.Join(endpoints, ", "), c.nodes[0].configFile(), ErrNotReady)
	}
	if err := c.etcd.start(); err != nil {
		return err
	}
	get := func(ctx context.Context, _ string) (string, error) { return ask(ctx, web, etcdURL(endpoints[0])) }
	if err := c.etcd.await(ctx, get, "client "+endpoints[0]); err != nil {
		return err
	}
	return c.markEtcd()
}

func etcdURL(endpoint string) string { return "http://" + endpoint + "/version" }

// awaitReady waits until a node or gateway is ready, and prints its addresses.
func (m *member) awaitReady(ctx context.Context) error {
	ports, err := m.ports()
	if err != nil {
		return err
	}
	get := func(ctx context.Context, more string) (string, error) {
		return m.get(ctx, ports[0].addr, "/readyz"+more)
	}
	return m.await(ctx, get, "HTTP "+ports[0].addr+", native "+ports[1].addr)
}

// await waits until the member answers. get asks it, with more behind the path. await fails at once
// if a member has ended, since members wait for each other. Unless where is "", it prints a line.
func (m *member) await(ctx context.Context, get func(ctx context.Context, more string) (string, error), where string) error {
	ctx, cancel := context.WithTimeout(ctx, m.c.o.Wait)
	defer cancel()
	for {
		if _, err := get(ctx, ""); err == nil {
			break
		}
		for _, other := range append([]*member{m}, m.c.started...) {
			if other.ended() {
				return other.failure("the process exited")
			}
		}
		if pause.For(ctx, pollEvery) != nil {
			if errors.Is(context.Cause(ctx), context.Canceled) {
				return ctx.Err()
			}
			text, err := get(context.WithoutCancel(ctx), "?verbose")
			if err != nil {
				text = err.Error()
			}
			return m.failure(fmt.Sprintf("after %s it reports: %s", m.c.o.Wait, strings.Join(strings.Fields(text), " ")))
		}
	}
	if pid, running := m.pid(); running && m.done != nil && where != "" {
		m.c.say("%s is ready, as process %d: %s, log %s", m.name, pid, where, m.logFile())
	}
	return nil
}

// failure returns an error about the member, with the end of its output.
func (m *member) failure(what string) error {
	said := endOfFile(m.outFile())
	if said == "" {
		said = endOfFile(m.c.path(m.logFile()))
	}
	return fmt.Errorf("%s is %w: %s; last lines of %s or %s:\n%s", m.name, ErrNotReady, what,
		filepath.Join("logs", m.name+".out"), m.logFile(), said)
}

// loadMarket loads the generated market into a cluster that has no reports, or whose loading was
// interrupted.
func (c *Cluster) loadMarket(ctx context.Context) error {
	ports, err := c.nodes[0].ports()
	if err != nil {
		return err
	}
	var stats struct {
		Reports *int64 `json:"reports"`
	}
	text, err := c.nodes[0].get(ctx, ports[0].addr, "/stats")
	if err == nil {
		err = json.Unmarshal([]byte(text), &stats)
	}
	if err == nil && stats.Reports == nil {
		err = errors.New("the response has no report count")
	}
	if err != nil {
		return fmt.Errorf("read the statistics of %s: %w", c.nodes[0].name, err)
	}
	loading, loaded := c.path("data", "loading"), c.path("data", "loaded")
	if _, err := os.Stat(loading); *stats.Reports > 0 && err != nil {
		c.say("the cluster has %d reports", *stats.Reports)
		return os.WriteFile(loaded, nil, 0o600)
	}
	c.say("loading the generated market")
	if err := os.WriteFile(loading, nil, 0o600); err != nil {
		return err
	}
	env := c.o.Env
	if f := c.nodes[0].tls(); f.Cert != "" {
		env = append(slices.Clone(env), certs.CAVariable+"="+f.CA, certs.CertVariable+"="+f.Cert, certs.KeyVariable+"="+f.Key)
	}
	if err := child.LoadMarket(ctx, child.Options{Env: env, Err: os.Stderr}, c.o.Program, ports[1].addr, 0, c.o.Out); err != nil {
		return err
	}
	return os.Rename(loading, loaded)
}
