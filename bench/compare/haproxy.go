package compare

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// haproxy is a side whose requests go through HAProxy in TCP mode. It passes bytes on without
// reading them, so nearly all of its cost is that of the system.
type haproxy struct{ ours }

const haproxyLabel = "HAProxy"

func (haproxy) label() string { return haproxyLabel }

func (h haproxy) open(ctx context.Context, t *trial) (meter, error) {
	program, version, err := t.findPeer(ctx, haproxyLabel, "haproxy", "-v")
	if err != nil {
		return nil, err
	}
	a := t.node.address(h.scheme)
	addr, pid, err := t.startHAProxy(program, a.Host)
	if err != nil {
		return nil, err
	}
	t.notePeer(haproxyLabel, version)
	return t.proxyMeter(ctx, h.ours, bench.Address{Scheme: a.Scheme, Host: addr}, pid)
}

// haproxyConf has the address of the node as its argument. HAProxy inherits the listener, so that
// no other program can take its port and clients can connect at once.
const haproxyConf = `global
	maxconn 200
listen relay
	mode tcp
	timeout connect 10s
	timeout client 1m
	timeout server 1m
	bind fd@3
	server node %s
`

// startHAProxy starts a proxy in front of host:port, which ends with the benchmark.
func (l *lab) startHAProxy(program, to string) (addr string, pid int, err error) {
	conf := l.newDir("haproxy") + ".cfg"
	if err := os.WriteFile(conf, fmt.Appendf(nil, haproxyConf, to), 0o600); err != nil {
		return "", 0, err
	}
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return "", 0, err
	}
	defer listener.Close()
	inherited, err := listener.File()
	if err != nil {
		return "", 0, err
	}
	defer inherited.Close()
	cmd := exec.Command(program, "-db", "-f", conf)
	cmd.ExtraFiles = []*os.File{inherited}
	pid, err = l.startProxy(cmd)
	return listener.Addr().String(), pid, err
}

// startProxy starts a command that is killed at the end of the benchmark.
func (l *lab) startProxy(cmd *exec.Cmd) (pid int, err error) {
	cmd.Stderr = termtext.Raw(l.o.Err)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	l.ends = append(l.ends, func() error {
		err := cmd.Process.Kill()
		_ = cmd.Wait() // its error is the signal
		return err
	})
	return cmd.Process.Pid, nil
}
