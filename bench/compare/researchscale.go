package compare

import (
	"context"
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The panel of windowFactors over two generated tables, of which one has ten times the days.
const (
	panelSubjects = 5_000
	shortPanel    = "250 days"
)

var (
	panelTimeBenchmark = &benchmark{name: "research-scale", what: "a panel of 5,000 subjects x 20 factors x 2,500 days", alone: true, rounds: 1,
		cached: nothingCached, sides: panelSides(panelTime),
		ratios: []ratio{{key: "time", of: wallTime, peers: []string{shortPanel}, floor: 13},
			{key: "cpu", of: serverCPU, peers: []string{shortPanel}, floor: 13}}}
	panelMemoryBenchmark = &benchmark{name: "research-memory", what: "the node's working memory for that panel", alone: true, rounds: 1,
		cached: nothingCached, sides: panelSides(panelMemory),
		ratios: []ratio{{key: "heap", of: size, peers: []string{shortPanel}, floor: 2}}}
)

// panelMeter measures the panel of a node that has some reports.
type panelMeter func(ctx context.Context, t *trial, n *node, reports int) (*sample, error)

func panelSides(measure panelMeter) []side {
	of := func(label string, days int) side {
		return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
			dir, reports, err := t.dailyDir(ctx, dailySpec{days: days, subjects: panelSubjects, bySubject: true})
			return t.onNewNode(dir, func(ctx context.Context, n *node) (*sample, error) { return measure(ctx, t, n, reports) }), err
		}}
	}
	return []side{of(subject, dailyDays), of(shortPanel, dailyDays/10)}
}

// readPanel reads the panel, which must have a row for each report. After each batch it calls each
// with the rows so far.
func (n *node) readPanel(ctx context.Context, reports int, each func(rows int) error) error {
	q, rows := protocol.Panel{Screen: protocol.Screen{Table: dailyTable, Fresh: "0d"}}, 0
	for _, factor := range windowFactors {
		name, text, _ := strings.Cut(factor, " = ")
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: name, Of: text})
	}
	for batch, err := range n.sdk.Panel(ctx, &q) {
		if err == nil {
			rows += len(batch.Times)
			err = each(rows)
		}
		if err != nil {
			return err
		}
	}
	if rows != reports {
		return fmt.Errorf("%w: the panel has %d rows, want %d", errMismatch, rows, reports)
	}
	return nil
}

func panelTime(ctx context.Context, _ *trial, n *node, reports int) (*sample, error) {
	return once(ctx, n.PID(), func(ctx context.Context) error { return n.readPanel(ctx, reports, func(int) error { return nil }) })
}

// panelMemory measures the largest growth of the live heap, at readings that are spread over the
// rows. The node keeps its working memory meanwhile, because it waits for its reader.
func panelMemory(ctx context.Context, t *trial, n *node, reports int) (*sample, error) {
	const readings = 20
	admin, web := t.web(n.Addrs["admin"]), t.web(n.Addrs["http"])
	idle, _, err := nodeMemory(ctx, admin, web)
	if err == nil { // pools keep the buffers of the start for one more collection
		idle, _, err = nodeMemory(ctx, admin, web)
	}
	if err != nil {
		return nil, err
	}
	peak, due := idle, 0
	err = n.readPanel(ctx, reports, func(rows int) error {
		if rows < due {
			return nil
		}
		heap, _, err := nodeMemory(ctx, admin, web)
		peak, due = max(peak, heap), due+reports/readings
		return err
	})
	return sizeSample(peak - idle), err
}
