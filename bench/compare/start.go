package compare

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

// openStarts measures starts over the daily prices, as each build has imported them. Every round
// gets a new copy, because a running node compacts its directory.
func openStarts(ctx context.Context, t *trial) (meter, error) {
	imported, reports, err := t.dailyDir(ctx, dailySpec{days: dailyDays})
	return func(ctx context.Context) (_ *sample, err error) {
		dir := t.newDir("node")
		ends := []func() error{func() error { return os.RemoveAll(dir) }}
		defer func() { err = errors.Join(err, closeAll(&ends)) }()
		if err := os.CopyFS(dir, os.DirFS(imported)); err != nil {
			return nil, err
		}
		settleDisk()
		began := time.Now()
		n, err := t.startNode(ctx, &ends, dir)
		if err != nil {
			return nil, err
		}
		o := &bench.Outcome{Requests: 1, Elapsed: time.Since(began), Latency: bench.NewLatency()}
		o.ServerCPU, _ = cpuOf([]int{n.PID()}) // 0 where the system does not provide it
		return &sample{Outcome: o}, n.expectReports(ctx, reports)
	}, err
}

// openDiskSize measures the files that an offline import of the daily prices leaves.
func openDiskSize(ctx context.Context, t *trial) (meter, error) {
	dir, reports, err := t.dailyDir(ctx, dailySpec{days: dailyDays})
	return func(context.Context) (*sample, error) {
		var bytes int64
		err := filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() {
				bytes += info.Size()
			}
			return err
		})
		return sizeSample(float64(bytes) / float64(reports)), err
	}, err
}
