package compare

import (
	"bytes"
	"context"
	_ "embed" // the screener
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed day.py
var dayScreener string

// servedPolars is polars with the other work of a request: it checks a token, parses the body, and
// returns JSON compressed with gzip. It still has no socket.
var servedPolars = &database{name: polarsDatabase.name + " with a token, JSON and gzip", class: "ServedPolars", start: polarsDatabase.start}

func openDayScreener(ctx context.Context, t *trial) (meter, error) {
	return openDayRequests(ctx, t, (*appMarket).screener)
}

func openDayCursors(ctx context.Context, t *trial) (meter, error) {
	return openDayRequests(ctx, t, func(a *appMarket, rnd *rand.Rand) dayRequest {
		return dayRequest{screenRoute, withFields(a.screener(rnd).body, `"cursor":true`)}
	})
}

// openDayRequests measures a request for the screener's first page.
func openDayRequests(ctx context.Context, t *trial, next requestMaker) (meter, error) {
	d, err := t.dayNode(ctx)
	if err != nil {
		return nil, err
	}
	if err := d.checkScreener(ctx, t, next); err != nil {
		return nil, err
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{d.PID()}, func() caller { return d.customers(newRand(), next) })
}

// checkScreener compares some pages with those of the other build, and records them for the peers
// by their seeds. It skips a page with a stock that has no market value, since the peers put such
// stocks in any order.
func (d *dayNode) checkScreener(ctx context.Context, t *trial, next requestMaker) error {
	const seeds = 20
	sortCell := 1 + slices.Index(screenerColumns, "market_cap_usd")
	for seed := range int64(seeds) {
		cells, err := d.web.screenCells(ctx, next(d.data, seededRand(seed)).body, screenerColumns)
		if err != nil {
			return err
		}
		if lastRow := len(cells) - 1 - len(screenerColumns); lastRow < 0 || cells[lastRow+sortCell] == "" {
			continue
		}
		if err := t.agree(seed, cells); err != nil {
			return err
		}
	}
	if len(t.screened) == 0 {
		return errNoRows
	}
	return nil
}

// dayLibrary is the screener in polars or NumPy. It gets the node's values of all formulas, so it
// only filters, sorts and selects.
type dayLibrary struct{ *database }

func (d dayLibrary) label() string { return d.name }

func (d dayLibrary) open(ctx context.Context, t *trial) (meter, error) {
	s, err := d.start(ctx, t.lab)
	if err != nil {
		return nil, err
	}
	t.ends = append(t.ends, s.stop)
	file := t.newDir("screener") + ".csv"
	if err := t.app.day.exportScreener(ctx, file); err != nil {
		return nil, err
	}
	if _, err := s.ask(fmt.Sprintf("exec(%+q); peer = %s(%+q, %s)", dayScreener, d.class, file, jsonList(screenerColumns))); err != nil {
		return nil, err
	}
	call := func(filters string) string { return `@["screener",` + filters + "]" }
	for seed, want := range t.screened {
		if err := s.expect(call(someFilters(seededRand(seed))), want); err != nil {
			return nil, err
		}
	}
	rnd := newRand()
	return t.libraryMeter(ctx, s, func() string { return call(someFilters(rnd)) })
}

// exportScreener writes the columns that the screener shows or filters by, for all its stocks in
// the order of their keys.
func (d *dayNode) exportScreener(ctx context.Context, file string) error {
	columns := slices.Clone(screenerColumns)
	for _, f := range dayFilters {
		if !slices.Contains(columns, f.column) {
			columns = append(columns, f.column)
		}
	}
	var rows [][]string
	for offset := 0; len(rows) == offset; offset += protocol.MaxLimit {
		request := fmt.Sprintf(`{"saved":"screener","select":%s,"offset":%d,"limit":%d}`, jsonList(columns), offset, protocol.MaxLimit)
		cells, err := d.web.screenCells(ctx, request, columns)
		if err != nil {
			return err
		}
		rows = slices.AppendSeq(rows, slices.Chunk(cells, 1+len(columns)))
	}
	slices.SortFunc(rows, slices.Compare)
	var text bytes.Buffer
	if err := csv.NewWriter(&text).WriteAll(slices.Insert(rows, 0, append([]string{"subject"}, columns...))); err != nil {
		return err
	}
	return os.WriteFile(file, text.Bytes(), 0o600)
}
