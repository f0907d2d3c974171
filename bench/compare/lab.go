package compare

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

// lab starts the servers of one build and its peers, and keeps those that benchmarks share.
type lab struct {
	o          *Options
	other      *lab   // of Options.Against, or nil
	release    string // the version of the build; set only in the lab of Options.Against
	dir        string
	made       int                   // directories so far, for the name of the next
	markets    map[marketSize]string // CSV files
	imported   map[marketSize]string // data directories, of which each node gets a copy
	nodes      map[nodeSpec]*node
	daily      dailyData
	app        appData
	prices     string // the data directory of the real prices
	sampleFile string // an export of the bundled filings; "" = there is none yet
	trading    *tradingNode
	guarded    *guardedNode
	stores     map[*store]*storeServer
	databases  map[*database]*shell
	programs   []Program      // the peers that were started
	core       *int           // the only core that new servers may use; nil = any
	launcher   *launcher      // If it is set, it runs new servers.
	closers    []func() error // called at the end of the run, in reverse order
	ends       []func() error // called at the end of the benchmark, in reverse order

	manyOnOne, manyOnShards *cluster // of manySubjects
}

func openLab(o *Options) (*lab, error) {
	dir, err := os.MkdirTemp(o.Dir, "kamaitachi-compare-")
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.Abs(dir); err != nil { // some peers change their working directory
		return nil, err
	}
	return &lab{o: o, dir: dir, markets: map[marketSize]string{}, imported: map[marketSize]string{}, nodes: map[nodeSpec]*node{},
		stores: map[*store]*storeServer{}, databases: map[*database]*shell{},
		app:   appData{markets: map[appSpec]*appMarket{}, imported: map[appSpec]string{}, peers: map[*database]*shell{}},
		daily: dailyData{map[dailySpec]dailyFile{}, map[dailySpec]string{}, map[int]*node{}}}, nil
}

// logf logs the progress of the run.
func (l *lab) logf(format string, args ...any) { fmt.Fprintf(l.o.Log, format+"\n", args...) }

// close stops all servers and removes the data.
func (l *lab) close() error {
	err := errors.Join(l.endTrial(), closeAll(&l.closers))
	return errors.Join(err, os.RemoveAll(l.dir))
}

// endTrial stops the servers of the current benchmark.
func (l *lab) endTrial() error { return closeAll(&l.ends) }

// closeAll calls the functions in reverse order and removes them.
func closeAll(fs *[]func() error) error {
	var errs []error
	for i := len(*fs) - 1; i >= 0; i-- {
		errs = append(errs, (*fs)[i]())
	}
	*fs = nil
	return errors.Join(errs...)
}

// newDir returns the path of a new directory, which does not exist yet.
func (l *lab) newDir(name string) string {
	l.made++
	return filepath.Join(l.dir, fmt.Sprintf("%s-%d", name, l.made))
}

// start starts a server command of kamaitachi, and adds its stop function to ends.
func (l *lab) start(ctx context.Context, ends *[]func() error, args ...string) (*child.Process, error) {
	var p *child.Process
	options := child.Options{Err: l.o.Err, Wait: startWait}
	command := append([]string{l.o.Program}, args...)
	if l.launcher != nil {
		options.Env = l.launcher.env
		command = slices.Concat([]string{l.launcher.program}, l.launcher.args, command)
	}
	start := func() (err error) {
		p, err = child.Start(ctx, options, command[0], command[1:]...)
		return err
	}
	var err error
	if l.core != nil {
		err = bench.OnCore(*l.core, start)
	} else {
		err = start()
	}
	if err != nil {
		return nil, err
	}
	*ends = append(*ends, p.Stop)
	return p, nil
}

// command runs a CLI command of kamaitachi. The sample counts it as one request, with its wall time
// and the CPU time of the command and of the servers in pids together.
func (l *lab) command(ctx context.Context, pids []int, args ...string) (*sample, error) {
	before, known := cpuOf(pids)
	s, _, err := l.timed(ctx, l.o.Program, args...)
	if err != nil || len(pids) == 0 {
		return s, err
	}
	if after, still := cpuOf(pids); known && still {
		s.ServerCPU += after - before
	} else {
		s.ServerCPU = 0
	}
	return s, nil
}

// timed runs a program, and returns its wall and CPU time and its standard output.
func (l *lab) timed(ctx context.Context, program string, args ...string) (*sample, string, error) {
	c := exec.CommandContext(ctx, program, args...)
	var errs strings.Builder
	c.Stderr = &errs
	began := time.Now()
	out, err := c.Output()
	if err != nil {
		return nil, "", fmt.Errorf("%s %.300s: %w: %.300s", filepath.Base(program), strings.Join(args, " "), err, errs.String())
	}
	o := &bench.Outcome{Requests: 1, Elapsed: time.Since(began), ServerCPU: c.ProcessState.UserTime() + c.ProcessState.SystemTime(),
		Latency: bench.NewLatency()}
	return &sample{Outcome: o}, strings.TrimSpace(string(out)), nil
}

// output runs a program and returns its standard output.
func (l *lab) output(ctx context.Context, program string, args ...string) (string, error) {
	_, out, err := l.timed(ctx, program, args...)
	return out, err
}

// marketSize is the size of a generated market. Zero indicators or quarters mean the generator's
// default.
type marketSize struct{ subjects, indicators, quarters int }

func (m marketSize) options() generator.Options {
	return generator.Options{Subjects: m.subjects, Indicators: m.indicators, Quarters: m.quarters, Seed: 1}
}

// marketFile returns the path of a generated market as CSV. Each is written once.
func (l *lab) marketFile(m marketSize) (string, error) {
	if path, ok := l.markets[m]; ok {
		return path, nil
	}
	path := filepath.Join(l.dir, fmt.Sprintf("market-%d-%d-%d.csv", m.subjects, m.indicators, m.quarters))
	f, err := os.Create(path)
	if err != nil {
		return "", err
	}
	w := bufio.NewWriterSize(f, 1<<20)
	err = errors.Join(generator.Generate(w, m.options()), w.Flush(), f.Close())
	if err != nil {
		return "", fmt.Errorf("write a generated market: %w", err)
	}
	l.markets[m] = path
	return path, nil
}
