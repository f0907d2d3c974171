package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The data set "daily" has generated prices in the table dailyTable. Options.Scale reduces its
// subjects, not its days.
const (
	dailySubjects = 2_000
	dailyDays     = 2_500
	dailyTable    = "px"
)

// dailyData is what the benchmarks of a run share of it.
type dailyData struct {
	files    map[dailySpec]dailyFile
	imported map[dailySpec]string // data directories
	nodes    map[int]*node        // by days
}

// dailySpec identifies a file of daily prices.
type dailySpec struct {
	days      int
	subjects  int  // 0 = dailySubjects
	bySubject bool // instead of by date
	nextDay   bool // it has only the day that follows those days
}

type dailyFile struct {
	path    string
	reports int
}

// dailyDates returns the dates of a history of some days, and the next one.
func dailyDates(days int) (history []int64, next int64) {
	all := generator.TradingDays(days + 1)
	return all[:days], all[days]
}

// dailyFile returns a file of daily prices. Each is written once.
func (t *trial) dailyFile(spec dailySpec) (dailyFile, error) {
	if file, ok := t.daily.files[spec]; ok {
		return file, nil
	}
	_, next := dailyDates(spec.days)
	o := generator.DailyOptions{Subjects: t.scaled(cmp.Or(spec.subjects, dailySubjects)), Days: spec.days + 1, Seed: 1, ByDate: !spec.bySubject,
		Range: protocol.Range{To: protocol.At(next - 1)}}
	if spec.nextDay {
		o.Range = protocol.Range{From: protocol.At(next)}
	}
	path := t.newDir("daily") + ".csv"
	f, err := os.Create(path)
	if err != nil {
		return dailyFile{}, err
	}
	if err := errors.Join(generator.GenerateDaily(f, o), f.Close()); err != nil {
		return dailyFile{}, fmt.Errorf("write daily prices: %w", err)
	}
	lines, err := countLines(path)
	if err != nil {
		return dailyFile{}, err
	}
	t.daily.files[spec] = dailyFile{path, lines - 1}
	return t.daily.files[spec], nil
}

// importDaily returns the command that imports a file into dailyTable. flag is -db or -addr.
func importDaily(flag, destination, file string) []string {
	return []string{"import", flag, destination, "-create", "-table", dailyTable, "-cadence", "day", file}
}

// dailyDir returns a data directory with daily prices, and their number. Each is imported once.
func (t *trial) dailyDir(ctx context.Context, spec dailySpec) (dir string, reports int, err error) {
	file, err := t.dailyFile(spec)
	if err == nil && t.daily.imported[spec] == "" {
		dir = t.newDir("daily")
		if _, err = t.command(ctx, nil, importDaily("-db", dir, file.path)...); err == nil {
			t.daily.imported[spec] = dir
		}
	}
	return t.daily.imported[spec], file.reports, err
}

// startDaily starts a node with a history of some days, and waits until it is idle. ends and set
// are those of startNode.
func (t *trial) startDaily(ctx context.Context, ends *[]func() error, days int, set ...string) (*node, error) {
	imported, reports, err := t.dailyDir(ctx, dailySpec{days: days})
	if err != nil {
		return nil, err
	}
	dir := t.newDir("node")
	if err := os.CopyFS(dir, os.DirFS(imported)); err != nil {
		return nil, err
	}
	n, err := t.startNode(ctx, ends, dir, set...)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(n.expectReports(ctx, reports), n.awaitIdle(ctx)); err != nil {
		return nil, err
	}
	settleDisk()
	return n, nil
}

// dailyNode returns the node with a history of some days, which is started on first use. Benchmarks
// must leave its reports as they found them.
func (t *trial) dailyNode(ctx context.Context, days int) (*node, error) {
	if n, ok := t.daily.nodes[days]; ok {
		return n, nil
	}
	n, err := t.startDaily(ctx, &t.closers, days)
	if err == nil {
		t.daily.nodes[days] = n
	}
	return n, err
}

// awaitIdle waits until the node has finished its background work, such as the compactions that an
// offline import leaves. It cannot tell where the system does not provide CPU times.
func (n *node) awaitIdle(ctx context.Context) error {
	return n.awaitIdleFor(ctx, 500*time.Millisecond)
}

// awaitIdleFor waits until the node has used almost no CPU time for an interval.
func (n *node) awaitIdleFor(ctx context.Context, interval time.Duration) error {
	for began := time.Now(); time.Since(began) < startWait; {
		before, _ := cpuOf([]int{n.PID()})
		if err := pause.For(ctx, interval); err != nil {
			return err
		}
		if after, _ := cpuOf([]int{n.PID()}); after-before < interval/25 {
			return nil
		}
	}
	return fmt.Errorf("the node is still busy after %s", startWait)
}

// served runs a CLI command against a node, and also returns its output. The sample has the CPU
// time of the node as the server's, and that of the command as the client's.
func (l *lab) served(ctx context.Context, n *node, args ...string) (*sample, string, error) {
	before, _ := cpuOf([]int{n.PID()}) // 0 where the system does not provide it
	s, out, err := l.timed(ctx, l.o.Program, args...)
	if err != nil {
		return nil, "", err
	}
	after, _ := cpuOf([]int{n.PID()})
	s.ClientCPU, s.ServerCPU = s.ServerCPU, after-before
	return s, out, nil
}
