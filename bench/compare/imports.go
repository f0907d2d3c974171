package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// importBenchmarks import one CSV file. A request is a report, and the CPU time is that of the
// command and the nodes together.
var importBenchmarks = []*benchmark{
	importBenchmark("import-offline", "CSV into a data directory", importOffline, 3),
	importBenchmark("import-cluster", "CSV into three nodes", importCluster, 1.5,
		ratio{key: "replica", of: replicaCPU, peers: []string{"SQLite"}}),
}

// replicaFigure is the CPU time per report that one copy of the data takes: that of the command,
// which parses the file, and the mean of the nodes.
const replicaFigure = "replica_cpu_us"

var replicaCPU = metric{name: "CPU per replica", take: func(s *sample) float64 { return s.figures[replicaFigure][0] }}

func importBenchmark(name, what string, open func(context.Context, *trial) (meter, error), aim float64, more ...ratio) *benchmark {
	return &benchmark{
		name: name, what: what, builds: noWorse(serverCPU),
		cached: nothingCached,
		sides:  []side{sideFunc{subject, open}, sideFunc{"SQLite", importSQLite}},
		ratios: append([]ratio{{key: "sqlite", of: throughput, peers: []string{"SQLite"}, aim: aim}}, more...),
	}
}

// importFile returns the file that all sides import, and its number of reports. It has twice the
// subjects of the usual market, except in the short run of the floors.
func (l *lab) importFile() (path string, reports int, err error) {
	m := marketSize{subjects: 2 * l.o.Subjects}
	if l.o.Floors {
		m.subjects = l.o.Subjects
	}
	if path, err = l.marketFile(m); err != nil {
		return "", 0, err
	}
	lines, err := countLines(path)
	return path, lines - 1, err
}

// importer imports a file into a new path, and checks that this number of reports arrived. It adds
// the stop functions of its servers to ends.
type importer func(ctx context.Context, ends *[]func() error, path, file string, reports int) (*sample, error)

// importMeter measures one import per round, and removes its data afterwards.
func (l *lab) importMeter(run importer) (meter, error) {
	file, reports, err := l.importFile()
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (*sample, error) {
		path := l.newDir("import")
		ends := []func() error{func() error { return os.RemoveAll(path) }}
		settleDisk()
		s, err := run(ctx, &ends, path, file, reports)
		if err := errors.Join(err, closeAll(&ends)); err != nil {
			return nil, err
		}
		s.Requests = reports
		return s, nil
	}, nil
}

// importOffline is `kamaitachi import -db`. The first result is opened and counted.
func importOffline(_ context.Context, t *trial) (meter, error) {
	checked := false
	return t.importMeter(func(ctx context.Context, ends *[]func() error, path, file string, reports int) (*sample, error) {
		s, err := t.command(ctx, nil, "import", "-db", path, file)
		if err != nil || checked {
			return s, err
		}
		checked = true
		n, err := t.startNode(ctx, ends, path)
		if err != nil {
			return nil, err
		}
		return s, n.expectReports(ctx, reports)
	})
}

// importCluster is `kamaitachi import` into three empty nodes. Starting them is not measured.
func importCluster(_ context.Context, t *trial) (meter, error) {
	return t.importMeter(func(ctx context.Context, ends *[]func() error, _, file string, reports int) (*sample, error) {
		c, err := t.startCluster(ctx, ends)
		if err != nil {
			return nil, err
		}
		before, _ := cpuOf(c.pids) // 0 where the system does not provide it
		s, err := t.command(ctx, c.pids, "import", "-addr", c.first.Addrs["native"], file)
		if err != nil {
			return nil, err
		}
		after, _ := cpuOf(c.pids)
		otherReplicas := (after - before) * (clusterNodes - 1) / clusterNodes
		s.note(replicaFigure, float64((s.ServerCPU-otherReplicas).Microseconds())/float64(reports))
		return s, c.first.expectReports(ctx, reports)
	})
}

// importSQLite is `.import` of the sqlite3 shell into a table whose primary key identifies a
// report.
func importSQLite(ctx context.Context, t *trial) (meter, error) {
	program, err := t.findSQLite(ctx)
	if err != nil {
		return nil, err
	}
	return t.importMeter(func(ctx context.Context, _ *[]func() error, path, file string, reports int) (*sample, error) {
		columns, err := header(file)
		if err != nil {
			return nil, err
		}
		s, _, err := t.timed(ctx, program, path, createTable(columns), ".mode csv", ".import --skip 1 "+strconv.Quote(file)+" reports")
		if err != nil {
			return nil, err
		}
		s.note(replicaFigure, s.CPUMicros()/float64(reports))
		count, err := t.output(ctx, program, path, "select count(*) from reports")
		if err != nil {
			return nil, err
		}
		return s, equalRows([]string{count}, []string{strconv.Itoa(reports)})
	})
}

// identity lists the columns that identify a report in the canonical CSV.
const identity = "subject, report_date, report_type, declare_date"

// createTable returns the statement that creates the table for a CSV with these columns.
func createTable(columns []string) string {
	var b strings.Builder
	b.WriteString("create table reports (")
	for i, c := range columns {
		kind := "text"
		if i >= firstFigure {
			kind = "real"
		}
		fmt.Fprintf(&b, "%q %s, ", c, kind)
	}
	fmt.Fprintf(&b, "primary key (%s)) without rowid", identity)
	return b.String()
}
