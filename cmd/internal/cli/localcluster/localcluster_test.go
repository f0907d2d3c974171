package localcluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/localcluster"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// freePorts returns n free ports below those that the system gives to outgoing connections.
func freePorts(t *testing.T, n int) []int {
	t.Helper()
	var ports []int
	for p := 12_000 + os.Getpid()%7_000; len(ports) < n && p < 20_000; p++ {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p))
		if err != nil {
			continue
		}
		l.Close()
		ports = append(ports, p)
	}
	if len(ports) < n {
		t.Fatal("no free ports")
	}
	return ports
}

// newDir returns the directory of a cluster whose configuration files have free ports, and options
// for it. What it runs ends with the test.
func newDir(t *testing.T) (localcluster.Options, *testlog.Log) {
	t.Helper()
	dir, p := t.TempDir(), freePorts(t, 14)
	common := fmt.Sprintf("[etcd]\nendpoints = 127.0.0.1:%d\nttl = 3\n", p[0])
	for name, text := range map[string]string{
		"master": fmt.Sprintf("[server]\nmode = master\nbootstrap = true\nport = %d\nnative_port = %d\nreplication_port = %d\n"+
			"service_name = m\ndata_dir = ./data/master.db\n[cache]\nsnapshot_path = ./data/master_snapshot.dat\n", p[1], p[2], p[3]),
		// slave2 gets the ports that follow.
		"slave1": fmt.Sprintf("[server]\nmode = slave\nport = %d\nnative_port = %d\nreplication_port = %d\n"+
			"service_name = s\ndata_dir = ./data/slave1.db\n[cache]\nsnapshot_path = ./data/slave1_snapshot.dat\n", p[4], p[7], p[9]),
		"slave2": fmt.Sprintf("[server]\nmode = slave\nport = %d\nnative_port = %d\nreplication_port = %d\n"+
			"service_name = s2\ndata_dir = ./data/slave2.db\n[cache]\nsnapshot_path = ./data/slave2_snapshot.dat\n", p[5], p[8], p[10]),
		"gateway": fmt.Sprintf("[server]\nmode = gateway\nport = %d\nnative_port = %d\nservice_name = g\n", p[11], p[12]),
	} {
		file := filepath.Join(dir, "conf", name+".ini")
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text+common), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	// What was started ends also when this process is killed.
	in, life, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	said := &testlog.Log{}
	o := localcluster.Options{Dir: dir, Program: clustertest.Program(t), Out: said, UntilInputEnds: in, Nodes: 2}
	t.Cleanup(func() {
		if err := open(t, localcluster.Options{Dir: dir, Program: o.Program}).Down(context.Background()); err != nil {
			t.Error(err)
		}
		life.Close()
		in.Close()
	})
	return o, said
}

func open(t *testing.T, o localcluster.Options) *localcluster.Cluster {
	t.Helper()
	c, err := localcluster.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// hasNoSpace gives a member a reserve of twice what is free, so that its disk is full to it.
func hasNoSpace(t *testing.T, o localcluster.Options, name string) {
	t.Helper()
	usage, err := vfs.Default.GetDiskUsage(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(filepath.Join(o.Dir, "conf", name+".ini"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fmt.Fprintf(f, "[disk]\nreserve = %d\n", min(2*usage.AvailBytes, 1<<44)); errors.Join(err, f.Close()) != nil {
		t.Fatal(err)
	}
}

// TestClusterFromUpToDown walks through what a person does with a cluster.
func TestClusterFromUpToDown(t *testing.T) {
	ctx := context.Background()
	o, said := newDir(t)
	o.Gateway = true
	hasNoSpace(t, o, "slave1")
	must := func(err error, wants ...string) {
		t.Helper()
		text := said.Take()
		if err != nil {
			t.Fatalf("%v; it said:\n%s", err, text)
		}
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("it said:\n%swhich lacks %q", text, want)
			}
		}
	}
	must(open(t, o).Up(ctx), "etcd is ready, as process ", "log logs/etcd.log", "master is ready, as process ", "HTTP 127.0.0.1:",
		"slave1 is ready, as process ", "log logs/slave1.log", "gateway is ready, as process ")
	for _, name := range []string{"etcd", "master", "slave1", "gateway"} {
		if _, err := os.Stat(filepath.Join(o.Dir, "logs", name+".log")); err != nil {
			t.Errorf("the log that was named is missing: %v", err)
		}
	}
	all, err := open(t, o).Status(ctx)
	must(err)
	for _, m := range all {
		if full := m.Name == "slave1"; strings.Contains(m.Detail, "disk warns: the disk is full: ") != full {
			t.Errorf("%s warns of %q", m.Name, m.Detail)
		}
		if m.State != localcluster.Ready || m.PID == 0 {
			t.Errorf("%s is %s, as process %d: %s", m.Name, m.State, m.PID, m.Detail)
		}
	}
	if len(all) != 4 {
		t.Errorf("%d members are listed, want 4", len(all))
	}

	// A pid file that was deleted does not hide the process, and one of a process that was killed
	// is stale.
	pid := pidOf(t, o, "slave1")
	remove(t, o, "slave1")
	kill(t, o, "gateway")
	must(open(t, o).Up(ctx), fmt.Sprintf("slave1 is already running, as process %d", pid), "master is already running", "etcd is running at",
		"gateway did not shut down cleanly: data/gateway.pid is stale", "gateway is ready")
	if again := pidOf(t, o, "slave1"); again != pid {
		t.Errorf("data/slave1.pid says %d, want %d", again, pid)
	}

	must(open(t, o).Restart(ctx), "slave1 has stopped", "slave1 is ready", "master has stopped", "master is ready", "gateway has stopped")
	must(open(t, o).Down(ctx), "gateway has stopped", "slave1 has stopped", "master has stopped", "etcd has stopped")
	must(open(t, o).Down(ctx), "nothing is running")
	if err := open(t, o).Restart(ctx); !errors.Is(err, localcluster.ErrNotRunning) {
		t.Errorf("restarting nothing: %v", err)
	}
	if running := open(t, o).Running(); len(running) != 0 {
		t.Errorf("%v run", running)
	}
}

// TestUpNamesTheProcessAtABusyPort holds that nothing stays behind where a port is taken, and that
// the process is named.
func TestUpNamesTheProcessAtABusyPort(t *testing.T) {
	o, _ := newDir(t)
	o.Nodes = 1
	text, err := os.ReadFile(filepath.Join(o.Dir, "conf", "master.ini"))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "native_port = ")
	number, _, _ := strings.Cut(rest, "\n")
	l, err := net.Listen("tcp", "127.0.0.1:"+number)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	err = open(t, o).Up(context.Background())
	if !errors.Is(err, localcluster.ErrPortBusy) {
		t.Fatalf("it ended with %v", err)
	}
	for _, want := range []string{"127.0.0.1:" + number + ", the native port of master", fmt.Sprintf("by process %d (", os.Getpid())} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
	if running := open(t, o).Running(); len(running) != 0 {
		t.Errorf("%v still run", running)
	}
}

// TestUpEndsWhatItStarted holds that a member that cannot start leaves no other behind, and that
// the error shows what it said.
func TestUpEndsWhatItStarted(t *testing.T) {
	o, _ := newDir(t)
	if err := os.MkdirAll(filepath.Join(o.Dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(o.Dir, "data", "slave1.db"), []byte("no directory"), 0o600); err != nil {
		t.Fatal(err)
	}
	err := open(t, o).Up(context.Background())
	if !errors.Is(err, localcluster.ErrNotReady) || !strings.Contains(err.Error(), "slave1") ||
		!strings.Contains(err.Error(), "data/slave1.db") {
		t.Errorf("it ended with %v", err)
	}
	if running := open(t, o).Running(); len(running) != 0 {
		t.Errorf("%v still run", running)
	}
}

// TestUpDerivesPortsForFurtherNodes holds that a cluster of more nodes than there are files is made
// from the first slave's.
func TestUpDerivesPortsForFurtherNodes(t *testing.T) {
	o, _ := newDir(t)
	o.Nodes, o.UntilInputEnds = 9, nil
	if err := os.RemoveAll(filepath.Join(o.Dir, "conf")); err != nil {
		t.Fatal(err)
	}
	all, err := open(t, o).Status(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, m := range all {
		for _, addr := range []string{m.HTTP, m.Native} {
			if addr != "" && seen[addr] {
				t.Errorf("%s is at %s, as another is", m.Name, addr)
			}
			seen[addr] = true
		}
	}
	if last := all[len(all)-1]; last.Name != "slave8" || !strings.HasSuffix(last.HTTP, ":8088") || !strings.HasSuffix(last.Native, ":7088") {
		t.Errorf("the last node is %+v", last)
	}
	if _, err := os.Stat(filepath.Join(o.Dir, "data")); err == nil {
		t.Error("asking for the status has written files")
	}
}

func TestOptionsAreChecked(t *testing.T) {
	for name, o := range map[string]localcluster.Options{
		"no program":     {},
		"too many nodes": {Program: "x", Nodes: 10},
		"negative nodes": {Program: "x", Nodes: -1},
		"negative wait":  {Program: "x", Wait: -time.Second},
	} {
		if _, err := localcluster.Open(o); !errors.Is(err, localcluster.ErrOptions) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestDownIgnoresThePidFileOfAnotherProgram holds that a number which the system gave to something
// else is left alone.
func TestDownIgnoresThePidFileOfAnotherProgram(t *testing.T) {
	o, said := newDir(t)
	other := exec.Command("sleep", "60")
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- other.Wait() }()
	defer other.Process.Kill()
	if err := os.MkdirAll(filepath.Join(o.Dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(o.Dir, "data", "master.pid")
	if err := os.WriteFile(file, []byte(fmt.Sprint(other.Process.Pid)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := open(t, o).Down(context.Background()); err != nil {
		t.Fatal(err)
	}
	if text := said.Take(); !strings.Contains(text, "nothing is running") {
		t.Errorf("it said %q", text)
	}
	select {
	case err := <-ended:
		t.Errorf("the other program was ended: %v", err)
	default:
	}
}

func pidOf(t *testing.T, o localcluster.Options, name string) int {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(o.Dir, "data", name+".pid"))
	if err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Sscan(string(text), &pid); err != nil {
		t.Fatal(err)
	}
	return pid
}

func remove(t *testing.T, o localcluster.Options, name string) {
	t.Helper()
	if err := os.Remove(filepath.Join(o.Dir, "data", name+".pid")); err != nil {
		t.Fatal(err)
	}
}

func kill(t *testing.T, o localcluster.Options, name string) {
	t.Helper()
	p, err := os.FindProcess(pidOf(t, o, name))
	if err == nil {
		err = p.Kill()
	}
	if err != nil {
		t.Fatal(err)
	}
	for range 200 {
		if pids := open(t, o).Running(); !strings.Contains(fmt.Sprint(pids), name) {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
	t.Fatalf("%s does not end", name)
}
