package compare

import (
	"bytes"
	"context"
	_ "embed" // the screener
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

//go:embed day.py
var dayScreener string

// These peers also do the other work of a request: they check a token, parse the body, and return
// JSON compressed with gzip. They still have no socket.
var (
	servedPolars = served(polarsDatabase)
	servedNumPy  = served(numpyDatabase)
)

func served(library *database) *database {
	return &database{name: library.name + " with a token, JSON and gzip", class: "Served" + library.class, start: library.start}
}

// openDayCursors measures first pages with cursors. These differ between nodes, so only the rows of
// the responses are compared.
func openDayCursors(ctx context.Context, t *trial) (meter, error) {
	d, err := t.restartedDay(ctx)
	if err != nil {
		return nil, err
	}
	next := (*appMarket).screenerWithCursor
	if err := d.checkScreener(ctx, t, next); err != nil {
		return nil, err
	}
	return t.callersMeter(ctx, screeners, t.o.Time, []int{d.PID()}, func() caller { return d.customers(newRand(), next) })
}

// checkScreener compares some pages with those of an earlier side, or records them by their seeds.
// It skips a page with a stock that has no market value, since the peers put such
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
	file := t.newDir("screener") + ".json"
	if err := t.app.day.exportScreener(ctx, file); err != nil {
		return nil, err
	}
	if _, err := s.ask(fmt.Sprintf("exec(%+q); peer = %s(%+q, %s)", dayScreener, d.class, file, jsonList(screenerColumns))); err != nil {
		return nil, err
	}
	if err := t.app.day.checkScreener(ctx, t, (*appMarket).screener); err != nil {
		return nil, err
	}
	call := func(filters string) string { return `@["screener",` + filters + "]" }
	for seed, want := range t.screened {
		if err := s.expect(call(someFilters(seededRand(seed))), want); err != nil {
			return nil, err
		}
		if d.database == servedNumPy {
			if err := t.app.day.checkResponse(ctx, s, screenerWith(someFilters(seededRand(seed)))); err != nil {
				return nil, err
			}
		}
	}
	// Random filters may match no stock, here as on the node, so an empty page is no error.
	rnd := newRand()
	calls := func(context.Context) error {
		_, err := s.ask(manyCalls(func() string { return call(someFilters(rnd)) }))
		return err
	}
	m, err := t.callersMeter(ctx, 1, t.o.Time/2, []int{s.pid}, func() caller { return calls })
	return countedAs(callsAtOnce, m), err
}

// checkResponse compares the total and rows in a peer's latest response with those of the node.
func (d *dayNode) checkResponse(ctx context.Context, peer *shell, r dayRequest) error {
	var ours bytes.Buffer
	if err := d.web.copy(ctx, &ours, r.route, r.body); err != nil {
		return err
	}
	lines, err := peer.ask("gzip.decompress(peer.response).decode()")
	if err != nil {
		return err
	}
	theirs := strings.Join(lines, "")
	var got, want struct {
		Total int
		Data  []any
	}
	if err := errors.Join(json.Unmarshal([]byte(theirs), &got), json.Unmarshal(ours.Bytes(), &want)); err != nil {
		return err
	}
	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("%w: the peer responds with %.500s, and the node with %.500s", errMismatch, theirs, &ours)
	}
	return nil
}

// exportScreener writes the rows of all stocks of the screener as a JSON list. They have the
// columns that the screener shows or filters by.
func (d *dayNode) exportScreener(ctx context.Context, file string) error {
	columns := slices.Clone(screenerColumns)
	for _, f := range dayFilters {
		if !slices.Contains(columns, f.column) {
			columns = append(columns, f.column)
		}
	}
	var rows []string
	for offset := 0; len(rows) == offset; offset += protocol.MaxLimit {
		request := fmt.Sprintf(`{"saved":"screener","select":%s,"offset":%d,"limit":%d}`, jsonList(columns), offset, protocol.MaxLimit)
		page, err := d.web.rows(ctx, screenRoute, request)
		if err != nil && !errors.Is(err, errNoRows) {
			return err
		}
		rows = append(rows, page...)
	}
	slices.Sort(rows) // A row begins with its key. A peer must not get the stocks in the page's order.
	return os.WriteFile(file, []byte("["+strings.Join(rows, ",")+"]"), 0o600)
}
