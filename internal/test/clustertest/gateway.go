package clustertest

import (
	"net/http"
	"path/filepath"
	"time"
)

// Gateway is a gateway process in front of a cluster.
type Gateway struct {
	HTTP, Native string // host:port, from the first start on
	Log          string // file with its standard error

	program, name string
	c             *Cluster
	p             *process
}

// StartGateway starts a gateway and waits until it answers. It ends with the test.
func (c *Cluster) StartGateway() *Gateway {
	c.t.Helper()
	return c.StartGatewayOf(c.program, "gateway")
}

// StartGatewayOf is StartGateway for any program. Each gateway needs a name of its own.
func (c *Cluster) StartGatewayOf(program, name string) *Gateway {
	c.t.Helper()
	g := &Gateway{Log: filepath.Join(c.Dir, name+".log"), program: program, name: name, c: c}
	g.Start()
	c.t.Cleanup(func() {
		g.Kill()
		if c.t.Failed() {
			c.t.Logf("the end of %s:\n%s", g.Log, tail(g.Log))
		}
	})
	return g
}

// Start starts a gateway that was killed, at the same ports.
func (g *Gateway) Start() {
	g.c.t.Helper()
	args := []string{"gateway", "-set", "server.port=" + g.c.port(g.HTTP), "-set", "server.native_port=" + g.c.port(g.Native),
		"-set", "ratelimit.default=0", "-set", "etcd.timeout=1s", "-set", "log.level=" + g.c.o.LogLevel,
		"-set", "etcd.last_known=" + filepath.Join(g.c.Dir, g.name+"_nodes.json")}
	p, err := launch(g.program, g.Log, nil, append(args, g.c.Discovery()...)...)
	if err != nil {
		g.c.t.Fatal(err)
	}
	g.p = p
	select {
	case addrs, ok := <-p.ready:
		if !ok {
			g.c.t.Fatalf("the gateway ended before it answered:\n%s", tail(g.Log))
		}
		g.HTTP, g.Native = addrs["http"], addrs["native"]
	case <-time.After(startWait):
		g.c.t.Fatalf("the gateway does not answer within %v:\n%s", startWait, tail(g.Log))
	}
}

// PID returns its process id.
func (g *Gateway) PID() int { return g.p.cmd.Process.Pid }

// Ready reports whether /readyz succeeds.
func (g *Gateway) Ready() bool {
	status, _ := Ask(g.HTTP, http.MethodGet, "/readyz", "")
	return status == http.StatusOK
}

// Kill kills the gateway with SIGKILL.
func (g *Gateway) Kill() { g.p.kill() }
