package clustertest

import (
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

// builds are the programs that were built, by the names of their files.
var builds = struct {
	sync.Mutex
	programs map[string]func() (string, error)
}{programs: map[string]func() (string, error){}}

// parallel is the default of -parallel, since tests mostly wait for processes.
const parallel = 3

// Main runs the tests of a package. TestMain of every package that uses clustertest must end with
// os.Exit(clustertest.Main(m)).
func Main(m *testing.M) int {
	flag.Parse()
	said := false
	flag.Visit(func(f *flag.Flag) { said = said || f.Name == "test.parallel" })
	if !said {
		_ = flag.Set("test.parallel", strconv.Itoa(parallel)) // it is a number
	}
	return m.Run()
}

// EnvProgram is the environment variable with the path of a program to test. Without it the program
// is built.
const EnvProgram = "KAMAITACHI_TEST_PROGRAM"

// Program returns the path of the program. It is built once for all packages that test it, in
// bin/test, and again when the source has changed. It has the race detector if the test has it.
func Program(t testing.TB) string {
	t.Helper()
	return Tagged(t, "")
}

// Tagged is Program for a build with a tag, which has more than the program that is released.
func Tagged(t testing.TB, tag string) string {
	t.Helper()
	if program := os.Getenv(EnvProgram); program != "" {
		return program
	}
	return built(t, "cmd/kamaitachi", tag)
}

// CompareProgram is Program for the program that compares kamaitachi with its peers.
func CompareProgram(t testing.TB) string {
	t.Helper()
	return built(t, "bench/cmd/compare", "")
}

// built builds a main package of the module once for each tag, and returns the program's path.
func built(t testing.TB, pkg, tag string) string {
	t.Helper()
	name := strings.TrimSuffix(filepath.Base(pkg)+"-"+tag, "-")
	builds.Lock()
	once := builds.programs[name]
	if once == nil {
		once = sync.OnceValues(func() (string, error) { return build(name, pkg, tag) })
		builds.programs[name] = once
	}
	builds.Unlock()
	program, err := once()
	if err != nil {
		t.Fatal(err)
	}
	return program
}

// build builds the program and returns its path. The go command links it only when it is out of
// date.
func build(name, pkg, tag string) (string, error) {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find the module: %w", err)
	}
	dir := filepath.Join(filepath.Dir(strings.TrimSpace(string(mod))), "bin", "test")
	if raceflag.On {
		dir = filepath.Join(dir, "race")
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	unlock, err := lockFile(filepath.Join(dir, "lock")) // others wait instead of linking it as well
	if err != nil {
		return "", err
	}
	defer unlock()
	program := filepath.Join(dir, name)
	cmd := raceflag.Build("-trimpath", "-tags", raceflag.Tags(tag), "-o", program, "github.com/kamaitachi/kamaitachi/"+pkg)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return program, nil
}

// PortIsFree reports whether a port of 127.0.0.1 is free now.
func PortIsFree(port string) bool {
	l, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		return false
	}
	l.Close()
	return true
}

// startWait bounds the time until a process listens.
var startWait = raceflag.Stretch(60 * time.Second)

// process is one run of the program. It ends when the test dies, which closes its standard input.
type process struct {
	cmd   *exec.Cmd
	stdin io.Closer
	ready chan map[string]string // receives the addresses at which it listens; closed after its output ends
	ended chan struct{}          // closed when it has ended
	// output is what it has printed on its standard output.
	output testlog.Log
}

// launch starts the program and appends its standard error to a file. env is added to the
// environment.
func launch(program, log string, env []string, args ...string) (*process, error) {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	defer file.Close() // the process has its own
	p := &process{cmd: exec.Command(program, append(args, "-until-input-ends")...),
		ready: make(chan map[string]string, 1), ended: make(chan struct{})}
	p.cmd.Stderr = file
	p.cmd.Env = append(os.Environ(), env...)
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	go p.read(io.TeeReader(out, &p.output))
	return p, nil
}

// read waits for the line with the addresses, and for the end of the process.
func (p *process) read(out io.Reader) {
	if addrs := child.ScanAddrs(out); addrs != nil {
		p.ready <- addrs
	}
	close(p.ready)
	io.Copy(io.Discard, out)
	p.cmd.Wait() // the exit status is in ProcessState
	close(p.ended)
}

// running reports whether the process runs.
func (p *process) running() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

// signal sends a signal to the process if it runs.
func (p *process) signal(s syscall.Signal) {
	if p.running() {
		p.cmd.Process.Signal(s) // it may have ended this moment
	}
}

// kill kills the process and waits until it has ended.
func (p *process) kill() {
	if p == nil {
		return
	}
	p.signal(syscall.SIGKILL)
	<-p.ended
	p.stdin.Close()
}

// tail returns the end of a log.
func tail(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	const most = 4_000
	return string(text[max(0, len(text)-most):])
}
