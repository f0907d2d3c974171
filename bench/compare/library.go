package compare

import (
	"context"
	_ "embed" // the baseline's formulas
	"fmt"
	"math/rand/v2"
	"os"
)

// libraryGroup selects librarySuite in Options.Only.
const libraryGroup = "library"

// baselineFormulas are the formulas that the library of release 0.6.0 prints.
//
//go:embed library.yaml
var baselineFormulas []byte

const (
	baselineLabel  = "baseline"
	baselinePrefix = "baseline_" // Each name in baselineFormulas has this prefix.
)

// librarySuite bounds what the guards and the currencies of `catalog library` add to a screen.
var librarySuite = []*benchmark{
	libraryBenchmark("library-pe", "P/E with market value", valuationScreen),
	libraryBenchmark("library-return", "the return of a year", screenSortedBy("return_1y")),
	libraryBenchmark("library-rsi", "RSI", screenSortedBy("rsi")),
}

// prefixedScreen returns a screen that reads the formulas whose names have a prefix, and a screen
// of the same formulas whose rows both sides must agree on.
type prefixedScreen func(prefix string) (timed, checked appScreen)

// valuationScreen filters by the market value, because a node computes a mere column only for the
// rows of the page. The baseline's market value is in each stock's own currency, so its check
// converts the value to dollars.
func valuationScreen(prefix string) (timed, checked appScreen) {
	pe, marketCap := prefix+"pe", prefix+"market_cap"
	timed = appScreen{columns: []string{pe, marketCap}, fields: func(rnd *rand.Rand) string {
		return priceFields(marketCap+" > "+upToTwice(rnd, 1e8), pe, marketCap)
	}}
	inDollars := marketCap
	if prefix == baselinePrefix {
		inDollars += ` * of(tag("currency"), fx.usd)`
	}
	return timed, appScreen{columns: []string{pe, "dollars"}, fields: func(rnd *rand.Rand) string {
		return fmt.Sprintf(`"table":"px","where":"dollars > %s","columns":[%q,{"as":"dollars","of":%q}],"sort":[{"of":%[2]q}]`,
			upToTwice(rnd, 1e8), pe, inDollars)
	}}
}

func screenSortedBy(formula string) prefixedScreen {
	return func(prefix string) (timed, checked appScreen) {
		screen := priceScreen(prefix + formula)
		return screen, screen
	}
}

func libraryBenchmark(name, figure string, screen prefixedScreen) *benchmark {
	return &benchmark{
		name: name, what: "the first screen by " + figure + " after a tick", alone: true,
		rounds: 9, // A round has few requests, and the floor is tight.
		cached: "what the screen before the tick left",
		sides:  []side{librarySide(subject, screen, ""), librarySide(baselineLabel, screen, baselinePrefix)},
		ratios: []ratio{{key: "baseline", of: serverCPU, peers: []string{baselineLabel}, floor: 1.3, aim: 1}},
	}
}

func librarySide(label string, screen prefixedScreen, prefix string) side {
	timed, checked := screen(prefix)
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		n, err := t.libraryNode(ctx)
		if err != nil {
			return nil, err
		}
		m, err := t.firstAfter(ctx, n, n.tick, timed.caller(n))
		if err != nil {
			return nil, err
		}
		return m, checked.checkAtFixedPrices(ctx, t, n)
	}}
}

// libraryNode returns a node with the formulas of both sides, which is started on first use. The
// sides share a node because two processes of one build can differ by 10 %. It is not the node of
// sharedApp, whose pe and rsi the library would replace.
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
	for _, formulas := range [][]byte{[]byte(printed + "\n"), baselineFormulas} {
		if err := os.WriteFile(file, formulas, 0o600); err != nil {
			return nil, err
		}
		if _, err := l.command(ctx, nil, "catalog", "apply", "-addr", addr, file); err != nil {
			return nil, fmt.Errorf("define the formulas: %w", err)
		}
	}
	l.app.library = n
	return n, n.awaitIdle(ctx)
}
