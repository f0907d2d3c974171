// Package localnats runs three nats-server processes on loopback, with the settings that the log
// requires, for local clusters, the demo and benchmarks.
package localnats

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

const (
	// Servers is the number of servers.
	Servers = 3
	// Ports is the number of consecutive ports that they use: first for clients, then for routes.
	Ports = 2 * Servers

	minMinor     = 11 // of version 2
	restartPause = 2 * time.Second
	stopWait     = 10 * time.Second
	pollEvery    = 20 * time.Millisecond
)

const install = "install nats-server 2.11 or later (Debian 12's is too old) with\n\n" +
	"  go install github.com/nats-io/nats-server/v2@v2.15.4\n\n" +
	"and add $(go env GOPATH)/bin to PATH, or download it from https://github.com/nats-io/nats-server/releases"

// Find returns the path of the nats-server on the PATH. Its errors explain how to install one.
func Find(ctx context.Context) (string, error) {
	program, err := exec.LookPath("nats-server")
	if err != nil {
		return "", errors.New("nats-server is not on the PATH; " + install)
	}
	out, err := exec.CommandContext(ctx, program, "--version").Output()
	var major, minor int
	if err == nil {
		_, err = fmt.Sscanf(string(out), "nats-server: v%d.%d", &major, &minor)
	}
	switch {
	case err != nil:
		return "", fmt.Errorf("%s does not report its version: %w; %s", program, err, install)
	case major < 2 || major == 2 && minor < minMinor:
		return "", fmt.Errorf("%s has version %d.%d; %s", program, major, minor, install)
	}
	return program, nil
}

// Options of Run. All but Port are required.
type Options struct {
	Dir   string              // of data, configuration files and logs
	Port  int                 // the first of Ports; 0 = any free ones
	Ready func(urls []string) // is called when all servers listen
	Err   io.Writer           // is notified of a server that exits
}

// URL returns the URL of the server with a client port.
func URL(port int) string { return "nats://" + address(port) }

func address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// Run runs the servers until ctx ends. Once all have started, it restarts any that exits.
func Run(ctx context.Context, o Options) error {
	program, err := Find(ctx)
	if err != nil {
		return err
	}
	ports, err := freePorts(o.Port)
	if err != nil {
		return err
	}
	var configs, urls []string
	for i := range Servers {
		config, err := configure(o.Dir, i, ports)
		if err != nil {
			return err
		}
		configs, urls = append(configs, config), append(urls, URL(ports[i]))
	}
	g, ctx := errgroup.WithContext(ctx)
	ready := make(chan struct{})
	for _, config := range configs {
		g.Go(func() error { return supervise(ctx, program, config, ready, o.Err) })
	}
	if awaitListening(ctx, ports[:Servers]) == nil {
		close(ready)
		o.Ready(urls)
	}
	return g.Wait()
}

// freePorts returns the ports from first on, or any if it is 0, after checking that they are free.
func freePorts(first int) (ports []int, err error) {
	for i := range Ports {
		port := first
		if first != 0 {
			port += i
		}
		l, err := net.Listen("tcp", address(port))
		if err != nil {
			return nil, fmt.Errorf("the NATS servers need the ports %d to %d: %w", first, first+Ports-1, err)
		}
		defer l.Close()
		ports = append(ports, l.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

// configure writes the configuration of server i into its own directory, and returns its path.
func configure(dir string, i int, ports []int) (string, error) {
	var routes []string
	for _, port := range ports[Servers:] {
		routes = append(routes, strconv.Quote("nats-route://"+address(port)))
	}
	name := fmt.Sprint("nats", i)
	text := fmt.Sprintf("server_name: %s\nlisten: %q\nmax_payload: 8MB\njetstream { store_dir: \".\", sync_interval: always }\n"+
		"cluster { name: kamaitachi, listen: %q, routes: [%s] }\n", name, address(ports[i]), address(ports[Servers+i]), strings.Join(routes, ", "))
	config, err := filepath.Abs(filepath.Join(dir, name, "nats.conf"))
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(config), 0o700); err != nil {
		return "", err
	}
	return config, os.WriteFile(config, []byte(text), 0o600)
}

// supervise runs one server until ctx ends. It fails if the server exits before ready is closed.
func supervise(ctx context.Context, program, config string, ready <-chan struct{}, errs io.Writer) error {
	runtime.LockOSThread() // the server is killed when the thread that started it ends
	defer runtime.UnlockOSThread()
	dir := filepath.Dir(config)
	log := filepath.Join(dir, "nats.log")
	for {
		cmd := exec.CommandContext(ctx, program, "-c", config, "-l", log)
		cmd.Dir, cmd.SysProcAttr, cmd.WaitDelay = dir, child.EndWithParent(), stopWait
		if runtime.GOOS != "windows" { // it cannot send an interrupt, so the server is killed
			cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
		}
		out, err := cmd.CombinedOutput()
		if ctx.Err() != nil {
			return nil
		}
		if err == nil {
			err = errors.New("exit status 0")
		}
		err = fmt.Errorf("nats-server exited: %w; see %s. %s", err, log, strings.TrimSpace(string(out)))
		select {
		case <-ready:
			fmt.Fprintln(errs, err)
		default:
			return err
		}
		if pause.For(ctx, restartPause) != nil {
			return nil
		}
	}
}

// awaitListening waits until all ports accept connections. Its only error is that of ctx.
func awaitListening(ctx context.Context, ports []int) error {
	for _, port := range ports {
		for Reach(ctx, port) != nil {
			if err := pause.For(ctx, pollEvery); err != nil {
				return err
			}
		}
	}
	return nil
}

// Reach returns nil if a client port accepts connections.
func Reach(ctx context.Context, port int) error {
	c, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address(port))
	if err != nil {
		return err
	}
	return c.Close()
}
