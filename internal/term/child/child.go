// Package child starts programs that end with the process that started them: nodes and peers for
// benchmarks, demonstrations and tests.
//
// A child prints the line "ready name=host:port ..." on standard output once it answers, and ends
// when its standard input closes, hence also when its parent dies. A node that listens, but must
// wait for its cluster, first prints the same line with the word "waiting".
package child

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// These words begin the lines by which a child says that it listens; name=address pairs follow.
const (
	ReadyPrefix   = "ready"   // It serves requests.
	WaitingPrefix = "waiting" // It cannot serve yet.
)

// ErrEnded is returned by Start if the child ended before it was ready.
var ErrEnded = errors.New("it exited before it was ready; see its standard error")

// DefaultWait is the time that a child has to answer.
const DefaultWait = 60 * time.Second

// Options say how a child is started. The zero value works.
type Options struct {
	Env  []string      // as os.Environ returns it; default that of this process
	Err  io.Writer     // its standard error; default none
	Wait time.Duration // until it is ready; default DefaultWait
}

// Process is a child that answers.
type Process struct {
	Addrs map[string]string // "native" -> host:port

	cmd   *exec.Cmd
	stdin io.Closer
	done  chan error
}

// Start starts program with args and waits until it listens. The nodes of a cluster become ready
// only together, which AwaitReady waits for.
func Start(ctx context.Context, o Options, program string, args ...string) (*Process, error) {
	if o.Wait == 0 {
		o.Wait = DefaultWait
	}
	p := &Process{cmd: exec.Command(program, args...), done: make(chan error, 1)}
	p.cmd.Env, p.cmd.Stderr = o.Env, termtext.Raw(o.Err)
	stdin, err := p.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	p.stdin = stdin
	stdout, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, fmt.Errorf("start %s: %w", p.name(), err)
	}
	ready := make(chan map[string]string, 1)
	go func() {
		scanReady(stdout, ready)
		p.done <- p.cmd.Wait()
	}()
	select {
	case p.Addrs = <-ready:
		if p.Addrs != nil {
			return p, nil
		}
		return nil, fmt.Errorf("%s: %w", p.name(), errors.Join(ErrEnded, <-p.done))
	case <-time.After(o.Wait):
		return nil, errors.Join(fmt.Errorf("%s was not ready within %s", p.name(), o.Wait), p.Stop())
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), p.Stop())
	}
}

// name returns the command of the child for errors, or its program if it has no arguments.
func (p *Process) name() string {
	if len(p.cmd.Args) > 1 {
		return p.cmd.Args[1]
	}
	return p.cmd.Path
}

// scanReady passes on the result of ScanAddrs, and discards the rest of the output.
func scanReady(r io.Reader, ready chan<- map[string]string) {
	ready <- ScanAddrs(r)
	_, _ = io.Copy(io.Discard, r) // The pipe only fails when the child has ended.
}

// ScanAddrs reads the output of a child up to the line that says that it listens, and returns the
// addresses of that line by name. It returns nil if there is no such line.
func ScanAddrs(r io.Reader) map[string]string {
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		words := strings.Fields(lines.Text())
		if len(words) == 0 || words[0] != ReadyPrefix && words[0] != WaitingPrefix {
			continue
		}
		addrs := map[string]string{}
		for _, w := range words[1:] {
			name, addr, _ := strings.Cut(w, "=")
			addrs[name] = addr
		}
		return addrs
	}
	return nil
}

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Kill kills the child with SIGKILL and waits until it has ended. Stop may be called afterwards.
func (p *Process) Kill() error {
	err := p.cmd.Process.Kill()
	if errors.Is(err, os.ErrProcessDone) {
		err = nil
	}
	<-p.done
	p.done <- nil // for Stop
	p.stdin.Close()
	return err
}

// stopWait is the time that a child has to drain.
const stopWait = 25 * time.Second

// Stop ends the child by closing its standard input, and waits for it.
func (p *Process) Stop() error {
	p.stdin.Close()
	select {
	case err := <-p.done:
		return err
	case <-time.After(stopWait):
		p.cmd.Process.Kill()
		return fmt.Errorf("%s did not stop within %s", p.name(), stopWait)
	}
}
