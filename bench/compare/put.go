package compare

import (
	"context"
	"errors"
	"fmt"
	"os"
)

// putPrices are about 500,000 reports with six values.
var putPrices = dailySpec{days: 275}

// putBenchmark compares the clients that write the same rows into an empty node.
var putBenchmark = &benchmark{
	name: researchGroup + "-put", what: "Python's put of 500,000 rows from pandas", cached: nothingCached, alone: true,
	sides:  []side{sideFunc{subject, openPut}, dailyImport{name: "import as CSV", spec: putPrices}},
	ratios: []ratio{{key: "import", of: clientCPU, peers: []string{"import as CSV"}, floor: 2, aim: 0.5}},
}

func openPut(ctx context.Context, t *trial) (meter, error) {
	file, err := t.dailyFile(putPrices)
	if err != nil {
		return nil, err
	}
	s, err := t.startClient(ctx, "pandas")
	if err != nil {
		return nil, err
	}
	if _, err := s.ask(fmt.Sprintf("frame = pandas.read_csv(%+q, parse_dates=['report_date'])", file.path)); err != nil {
		return nil, err
	}
	put := func(ctx context.Context, n *node) (*sample, error) {
		const statement = "with kamaitachi.Client(%q, timeout=120) as c: c.put(frame, table=%q, create=True, cadence='day')"
		one, err := s.request(ctx, n, fmt.Sprintf(statement, n.Addrs["native"], dailyTable))
		if err != nil {
			return nil, err
		}
		return one, n.expectReports(ctx, file.reports)
	}
	return func(ctx context.Context) (*sample, error) {
		dir := t.newDir("put")
		one, err := t.onNewNode(dir, put)(ctx)
		return one, errors.Join(err, os.RemoveAll(dir))
	}, nil
}
