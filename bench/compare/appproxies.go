package compare

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

// proxyStarter starts an HTTP proxy in front of a node, which ends with the benchmark.
type proxyStarter func(l *lab, ctx context.Context, n *node) (addr string, pid int, err error)

// proxiedRequest is a random request that reaches a node through a proxy.
type proxiedRequest struct {
	node  func(*lab, context.Context) (*appNode, error)
	route string
	body  func(*appMarket, *rand.Rand) string
}

// benchmark counts the CPU time of the proxy and the node together, because a gateway encodes some
// JSON in place of the node.
func (p proxiedRequest) benchmark(name, what string, floor, aim float64) *benchmark {
	return &benchmark{
		name: name, what: what + " through a proxy, with the node's CPU", alone: true,
		cached: "nothing in either proxy",
		sides:  []side{p.through(subject, (*lab).startHTTPGateway), p.through(nginxLabel, (*lab).startNginx)},
		ratios: []ratio{{key: "nginx", of: serverCPU, peers: []string{nginxLabel}, floor: floor, aim: aim}},
	}
}

func (p proxiedRequest) through(label string, start proxyStarter) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := p.node(t.lab, ctx)
		if err != nil {
			return nil, err
		}
		addr, pid, err := start(t.lab, ctx, n.node)
		if err != nil {
			return nil, err
		}
		proxy := t.web(addr)
		for _, web := range []webClient{n.web, proxy} {
			rows, err := web.rows(ctx, p.route, p.body(n.data, seededRand(1)))
			if err != nil {
				return nil, err
			}
			if err := t.agree(0, rows); err != nil {
				return nil, err
			}
		}
		return t.webMeter(ctx, proxy, p.route, func(rnd *rand.Rand) string { return p.body(n.data, rnd) }, pid, n.PID())
	}}
}

// webMeter measures the CPU time of some processes for random requests to a route.
func (t *trial) webMeter(ctx context.Context, web webClient, route string, request func(*rand.Rand) string, pids ...int) (meter, error) {
	return t.callersMeter(ctx, screeners, t.o.Time, pids, func() caller {
		rnd := newRand()
		return func(ctx context.Context) error { return web.send(ctx, route, request(rnd)) }
	})
}

// rows returns each row of a response as JSON. It is an error if there is none.
func (w webClient) rows(ctx context.Context, route, request string) (rows []string, err error) {
	var body bytes.Buffer
	if err := w.copy(ctx, &body, route, request); err != nil {
		return nil, err
	}
	var page struct{ Data []json.RawMessage }
	if err := json.Unmarshal(body.Bytes(), &page); err != nil {
		return nil, err
	}
	if len(page.Data) == 0 {
		return nil, errNoRows
	}
	for _, row := range page.Data {
		rows = append(rows, string(row))
	}
	return rows, nil
}

func (l *lab) startHTTPGateway(ctx context.Context, n *node) (addr string, pid int, err error) {
	p, err := l.startGateway(ctx, n)
	if err != nil {
		return "", 0, err
	}
	return p.Addrs["http"], p.PID(), nil
}

// nginxConf has the addresses of the node and of nginx as its arguments. It runs a single process,
// which keeps its connections and buffers whole responses in memory.
const nginxConf = `daemon off;
master_process off;
pid nginx.pid;
events {}
http {
	access_log off;
	keepalive_requests 1000000;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	upstream node { server %s; keepalive 16; keepalive_requests 1000000; }
	server {
		listen %s;
		location / {
			proxy_pass http://node;
			proxy_buffers 32 8k;
			proxy_http_version 1.1;
			proxy_set_header Connection '';
			proxy_set_header Host localhost;
		}
	}
}
`

func (l *lab) startNginx(ctx context.Context, n *node) (addr string, pid int, err error) {
	program, _, err := l.findPeer(ctx, nginxLabel, "nginx", "-v")
	if err != nil {
		return "", 0, err
	}
	version, err := exec.CommandContext(ctx, program, "-v").CombinedOutput() // it prints to standard error
	if err != nil {
		return "", 0, err
	}
	l.notePeer(nginxLabel, string(version))
	dir := l.newDir("nginx")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", 0, err
	}
	// Without a master process nginx cannot inherit a listener, so it gets a free port.
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", 0, err
	}
	addr, conf := listener.Addr().String(), filepath.Join(dir, "nginx.conf")
	if err := errors.Join(os.WriteFile(conf, fmt.Appendf(nil, nginxConf, n.Addrs["http"], addr), 0o600), listener.Close()); err != nil {
		return "", 0, err
	}
	if pid, err = l.startProxy(exec.Command(program, "-e", "stderr", "-p", dir, "-c", conf)); err != nil {
		return "", 0, err
	}
	return addr, pid, child.AwaitReady(ctx, addr, time.Minute)
}
