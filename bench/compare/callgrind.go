package compare

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
)

// launcher is a program that runs the servers of a lab.
type launcher struct {
	program string
	args    []string // These precede the server's command line.
	env     []string
}

// underCallgrind calls start, whose servers run under valgrind's callgrind. They have one processor
// and no garbage collector, so that their counts repeat. Callgrind cannot run Go's preemption by
// signals.
func (l *lab) underCallgrind(ctx context.Context, start func() error) error {
	valgrind, _, err := l.findPeer(ctx, "valgrind", "valgrind", "--version")
	if err != nil {
		return err
	}
	l.launcher = &launcher{
		program: valgrind,
		args: []string{"--tool=callgrind", "--quiet", "--fair-sched=yes", "--instr-atstart=no",
			"--callgrind-out-file=" + l.dumpFile("%p"), l.vgdbPrefix()},
		env: slices.Concat(os.Environ(), []string{"GOMAXPROCS=1", "GOGC=off", "GODEBUG=asyncpreemptoff=1"}),
	}
	defer func() { l.launcher = nil }()
	return start()
}

// dumpFile returns the path of the counts of a process. Callgrind appends the number of each dump.
func (l *lab) dumpFile(pid string) string { return filepath.Join(l.dir, "callgrind."+pid) }

// vgdbPrefix returns the flag that keeps the pipes between vgdb and valgrind in the lab.
func (l *lab) vgdbPrefix() string { return "--vgdb-prefix=" + filepath.Join(l.dir, "vgdb") }

// tellCallgrind sends a monitor command to the callgrind that runs a node.
func (l *lab) tellCallgrind(ctx context.Context, n *node, command ...string) error {
	_, err := l.output(ctx, "vgdb", append([]string{l.vgdbPrefix(), fmt.Sprint("--pid=", n.PID())}, command...)...)
	return err
}

// countInstructions returns the instructions that a node executes in user space during work.
func (l *lab) countInstructions(ctx context.Context, n *node, work caller) (float64, error) {
	if err := l.tellCallgrind(ctx, n, "zero"); err != nil {
		return 0, err
	}
	if err := work(ctx); err != nil {
		return 0, err
	}
	if err := l.tellCallgrind(ctx, n, "dump"); err != nil {
		return 0, err
	}
	dumps, err := filepath.Glob(l.dumpFile(strconv.Itoa(n.PID())) + ".*")
	if err != nil {
		return 0, err
	}
	if len(dumps) != 1 {
		return 0, fmt.Errorf("callgrind wrote %d dumps, want one", len(dumps))
	}
	return takeDump(dumps[0])
}

var dumpTotal = regexp.MustCompile(`(?m)^totals: ([1-9]\d*)`)

// takeDump returns the total of a dump, and removes the file.
func takeDump(path string) (float64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	match := dumpTotal.FindSubmatch(text)
	if match == nil {
		return 0, fmt.Errorf("callgrind counted no instructions in %s", path)
	}
	total, err := strconv.ParseFloat(string(match[1]), 64)
	if err != nil {
		return 0, err
	}
	return total, os.Remove(path)
}
