package compare

import (
	"context"
	"errors"
	"os"
	"time"
)

// appImportPercent of Options.Subjects have a million daily bars by default.
const appImportPercent = 46

// openAppImport imports the realistic market's prices into a new node that has the market's
// catalog, so that the import ends with a check of the prices against their splits.
func openAppImport(_ context.Context, t *trial) (meter, error) {
	a, err := t.appMarket(appSpec{subjects: t.o.Subjects * appImportPercent / 100})
	if err != nil {
		return nil, err
	}
	prices := a.file("px.csv")
	lines, err := countLines(prices)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (_ *sample, err error) {
		dir := t.newDir("import")
		ends := []func() error{func() error { return os.RemoveAll(dir) }}
		defer func() { err = errors.Join(err, closeAll(&ends)) }()
		n, err := t.startNode(ctx, &ends, dir)
		if err != nil {
			return nil, err
		}
		addr := n.Addrs["native"]
		if _, err := t.command(ctx, nil, "catalog", "apply", "-addr", addr, a.file("catalog.yaml")); err != nil {
			return nil, err
		}
		if _, err := t.command(ctx, nil, "import", "-addr", addr, a.file("companies.csv")); err != nil {
			return nil, err
		}
		settleDisk()
		s, _, err := t.served(ctx, n, "import", "-addr", addr, "-create", "-table", "px", prices)
		if err != nil {
			return nil, err
		}
		// Compactions begin half a second after the last write. Otherwise they would count only
		// as far as the checks of a build last longer.
		settling, err := once(ctx, n.PID(), func(ctx context.Context) error { return n.awaitIdleFor(ctx, time.Second) })
		if err != nil {
			return nil, err
		}
		s.ServerCPU += settling.ServerCPU
		s.note("rows", float64(lines-1))
		return s, n.expectReports(ctx, lines-1)
	}, nil
}
