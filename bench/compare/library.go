package compare

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
)

// libraryGroup selects librarySuite in Options.Only.
const libraryGroup = "library"

// librarySuite guards the cost of the formulas that `catalog library` prints. Each build gets the
// formulas of its own library.
var librarySuite = []*benchmark{
	libraryBenchmark("library-pe", "P/E with market value", valuationScreen),
	libraryBenchmark("library-return", "the return of a year", priceScreen("return_1y")),
	libraryBenchmark("library-rsi", "RSI", priceScreen("rsi")),
}

// valuationScreen filters by the market value, because a node computes a mere column only for the
// rows of the page.
var valuationScreen = appScreen{columns: []string{"pe", "market_cap"}, fields: func(rnd *rand.Rand) string {
	return priceFields("market_cap > "+upToTwice(rnd, 1e8), "pe", "market_cap")
}}

func libraryBenchmark(name, figure string, screen appScreen) *benchmark {
	open := func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.libraryNode(ctx)
		if err != nil {
			return nil, err
		}
		m, err := t.firstAfter(ctx, n, n.tick, screen.caller(n))
		if err != nil {
			return nil, err
		}
		return m, screen.checkAtFixedPrices(ctx, t, n)
	}
	return &benchmark{
		name: name, what: "the first screen by " + figure + " after a tick",
		cached: "what the screen before the tick left",
		sides:  []side{sideFunc{subject, open}},
		builds: cpuInSlices,
	}
}

// libraryNode returns a node with the library's formulas, which is started on first use. It is not
// the node of sharedApp, whose pe and rsi the library would replace.
func (l *lab) libraryNode(ctx context.Context) (*appNode, error) {
	if n := l.app.library; n != nil {
		l.renewClient(n)
		return n, nil
	}
	n, err := l.startApp(ctx, &l.closers, appSpec{subjects: l.o.Subjects}, "")
	if err != nil {
		return nil, err
	}
	addr := n.Addrs["native"]
	printed, err := l.output(ctx, l.o.Program, "catalog", "library", "-addr", addr, "-replace", "valuation", "returns", "rsi")
	if err != nil {
		return nil, err
	}
	file := n.data.file("library.yaml")
	if err := os.WriteFile(file, []byte(printed+"\n"), 0o600); err != nil {
		return nil, err
	}
	if _, err := l.command(ctx, nil, "catalog", "apply", "-addr", addr, file); err != nil {
		return nil, fmt.Errorf("define the formulas: %w", err)
	}
	l.app.library = n
	return n, n.awaitIdle(ctx)
}
