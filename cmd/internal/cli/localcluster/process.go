package localcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
)

// Timeouts for ending a process.
const (
	drainWait = 25 * time.Second // after SIGTERM, before the process is killed; it drains for 15 s at most
	killWait  = 10 * time.Second // after SIGKILL, before an error is returned
	pollEvery = 50 * time.Millisecond
)

// pid returns the process id of the member. It ignores an id in the pid file that belongs to
// another program, and finds a process without a pid file by its command line.
func (m *member) pid() (pid int, running bool) {
	text, err := os.ReadFile(m.pidFile())
	if err == nil {
		if pid, err = strconv.Atoi(strings.TrimSpace(string(text))); err == nil && m.is(commandLine(pid)) {
			return pid, true
		}
	}
	programs := m.c.programs()
	for pid, line := range processes(programs) {
		// The program must match too: the command line of a shell or an editor may contain the same
		// arguments.
		if m.is(line) && slices.ContainsFunc(programs, func(program string) bool { return strings.HasPrefix(line, program+" ") }) {
			return pid, true
		}
	}
	return 0, false
}

// is reports whether line is the command line of the member.
func (m *member) is(line string) bool {
	for _, mark := range m.marks() {
		if strings.Contains(line+" ", mark+" ") {
			return true
		}
	}
	return false
}

// stale reports whether the member left a pid file but does not run.
func (m *member) stale() bool {
	_, err := os.Stat(m.pidFile())
	_, running := m.pid()
	return err == nil && !running
}

// start starts the member's process in a session of its own, so that Ctrl-C does not reach it. If
// the process runs already, start only writes a missing pid file.
func (m *member) start() error {
	if pid, running := m.pid(); running {
		m.c.say("%s is already running, as process %d", m.name, pid)
		return os.WriteFile(m.pidFile(), []byte(strconv.Itoa(pid)+"\n"), 0o600)
	}
	if m.stale() {
		m.c.say("%s did not shut down cleanly: %s is stale", m.name, filepath.Join("data", m.name+".pid"))
		if err := os.Remove(m.pidFile()); err != nil {
			return err
		}
	}
	if err := m.checkPorts(); err != nil {
		return err
	}
	out, err := os.OpenFile(m.outFile(), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer out.Close()
	cmd := m.command()
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = m.c.dir, m.c.o.Env, out, out
	if m.c.o.UntilInputEnds != nil {
		cmd.Stdin = m.c.o.UntilInputEnds
	}
	detach(cmd)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	m.done = make(chan struct{})
	go func() {
		_ = cmd.Wait() // its log has the reason; without Wait it would stay as a zombie
		close(m.done)
	}()
	m.c.started = append(m.c.started, m)
	return os.WriteFile(m.pidFile(), []byte(strconv.Itoa(cmd.Process.Pid)+"\n"), 0o600)
}

// ended reports whether the process that this call started has ended.
func (m *member) ended() bool {
	if m.done == nil {
		_, running := m.pid()
		return !running
	}
	select {
	case <-m.done:
		return true
	default:
		return false
	}
}

// stop ends the member and waits until it has ended. It reports whether the member was running.
func (m *member) stop(ctx context.Context) (was bool, err error) {
	pid, running := m.pid()
	if !running {
		err := os.Remove(m.pidFile())
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		return false, err
	}
	if err := shutdown.Request(pid); err != nil {
		return true, fmt.Errorf("stop %s, process %d: %w", m.name, pid, err)
	}
	if !m.awaitEnd(ctx, drainWait) {
		m.c.say("%s did not stop within %s: killing it", m.name, drainWait)
		if err := shutdown.Kill(pid); err != nil {
			return true, fmt.Errorf("kill %s, process %d: %w", m.name, pid, err)
		}
		if !m.awaitEnd(ctx, killWait) {
			return true, fmt.Errorf("%s, process %d: %w: it cannot be killed", m.name, pid, ErrStillRunning)
		}
	}
	m.c.say("%s has stopped", m.name)
	if err := os.Remove(m.pidFile()); !errors.Is(err, fs.ErrNotExist) {
		return true, err
	}
	return true, nil
}

// awaitEnd waits until the member's process has ended, and reports whether it has.
func (m *member) awaitEnd(ctx context.Context, wait time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for {
		if _, running := m.pid(); !running {
			return true
		}
		if pause.For(ctx, pollEvery) != nil {
			return false
		}
	}
}

// endOfFile returns the last lines of a file, or "".
func endOfFile(path string) string {
	const bytes, lines = 4 << 10, 12
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Size() > bytes {
		if _, err := f.Seek(-bytes, io.SeekEnd); err != nil {
			return ""
		}
	}
	text, err := io.ReadAll(io.LimitReader(f, bytes))
	if err != nil {
		return ""
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}
