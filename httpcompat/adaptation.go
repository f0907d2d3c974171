package httpcompat

import (
	"context"
	"errors"
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/dates"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Some settings of a table change the meaning of a read before it reaches the backend: the market
// zone and local midnights convert its times, and the rows table receives the reads of /data/v1.
// The read is adapted to the settings that are known without waiting. After the read, those
// settings are compared with the catalog at the applied index of the result. If they have changed,
// the request is decoded and read again.

// errSettingsChanged says that a read was adapted to outdated settings.
var errSettingsChanged error = protocol.Errorf(protocol.CodeUnavailable, "the settings of the table changed during the request; repeat it")

// errReadsStored says that a conversion must look at the stored dates, and so may wait.
var errReadsStored = errors.New("the conversion reads stored dates")

// adaptation records the settings to which one read was adapted.
type adaptation struct {
	made     bool
	named    string // the table as the request names it
	rows     bool   // the read is a get or a search of /data/v1
	settings readSettings
}

// readSettings are the settings that affect a read. They are zero for an unknown table.
type readSettings struct {
	table, zone          string
	days, localMidnights bool
}

// needsAdaptation reports whether the meaning of a decoded read may depend on its table.
func needsAdaptation(m protocol.Message, b *decode.Bounds) bool {
	return b.Given() || b.Unix.Any() || rowsTableField(m) != nil
}

// rowsTableField returns the table of a read of /data/v1, or nil for any other read.
func rowsTableField(m protocol.Message) *string {
	switch q := m.(type) {
	case *protocol.Get:
		return &q.Table
	case *protocol.Search:
		return &q.Table
	}
	return nil
}

// tableNamed returns the table of a read. Frequent queries avoid the reflection of
// protocol.TableNamed.
func tableNamed(m protocol.Message) string {
	if table := rowsTableField(m); table != nil {
		return *table
	}
	if q, ok := m.(protocol.Query); ok && q.Asked() != nil {
		return q.Asked().Table
	}
	return protocol.TableNamed(m)
}

// meansTableOne reports whether a request of /data/v1 has the table number 1, or no table.
func meansTableOne(table string) bool { return table == "" || strings.TrimLeft(table, "0") == "1" }

// rowsTableOf returns the table that a request of /data/v1 uses.
func rowsTableOf(tables tableFinder, named string) string {
	if !meansTableOne(named) {
		return named
	}
	if first := tables.TableSettings("1"); first != nil && first.RowsTable != "" {
		return first.RowsTable
	}
	return named
}

// find returns the table of the read, which may be nil, and its settings.
func (a *adaptation) find(tables tableFinder) (*protocol.Table, readSettings) {
	name := a.named
	if a.rows {
		name = rowsTableOf(tables, name)
	}
	t := tables.TableSettings(name)
	if t == nil {
		return nil, readSettings{}
	}
	return t, readSettings{table: t.Name, zone: t.MarketZone, days: times.StoresDays(t), localMidnights: t.LocalMidnights}
}

// holds reports whether a catalog has the settings to which the read was adapted.
func (a *adaptation) holds(tables tableFinder) bool {
	_, settings := a.find(tables)
	return settings == a.settings
}

// adapt changes a read in place for the table that it names, and clears its bounds. stored may be
// nil. If the conversion then needs it, adapt returns errReadsStored and leaves the read unchanged.
func (a *adaptation) adapt(ctx context.Context, tables tableFinder, named string, m protocol.Message, b *decode.Bounds, mode decode.Mode,
	stored dates.Backend) error {
	rowsTable := rowsTableField(m)
	*a = adaptation{named: named, rows: rowsTable != nil}
	table, settings := a.find(tables)
	if table != nil && (b.Given() || table.LocalMidnights) {
		market, err := times.MarketOf(table)
		if err != nil {
			return err
		}
		converter := dates.Table{Info: table, Market: market, Midnights: mode.V2}
		if err := convertRead(ctx, converter, m, b, stored); err != nil {
			return err
		}
	}
	if a.rows {
		*rowsTable = rowsTableOf(tables, named)
	}
	a.made, a.settings = true, settings
	*b = decode.Bounds{}
	return nil
}

// convertRead converts the times of a read. Unix times alone cause no allocation.
func convertRead(ctx context.Context, converter dates.Table, m protocol.Message, b *decode.Bounds, stored dates.Backend) error {
	if !b.Given() {
		converter.RoundUnixTimes(m, b.Unix)
		return nil
	}
	if stored == nil && converter.ReadsStored(b) {
		return errReadsStored
	}
	reading := converter
	reading.Backend = stored
	return reading.Convert(ctx, m, b)
}

// keyZone returns the zone in whose midnights get and search write report dates. It is not given
// unless the table has local midnights.
func (a *adaptation) keyZone() marketzone.Zone {
	if !a.settings.localMidnights {
		return marketzone.Zone{}
	}
	zone, _ := marketzone.Load(a.settings.zone) // adapt has loaded it
	return zone
}

// knlocal returns the settings at an applied index or later, if they are known without waiting.
// Otherwise it returns nil.
func (e *environment) knlocal(applied uint64) tableFinder {
	if e.local != nil {
		return e.local
	}
	if f := e.catalog.covering(applied); f != nil {
		return f
	}
	return nil
}

// adaptAtOnce adapts a query that must not wait, and reports whether that has succeeded.
func (e *environment) adaptAtOnce(q *queryResult, b *decode.Bounds, mode decode.Mode) bool {
	if !needsAdaptation(q.query, b) {
		return true
	}
	tables := e.knlocal(0)
	return tables != nil && q.adapted.adapt(e.base, tables, tableNamed(q.query), q.query, b, mode, nil) == nil
}

// confirmAtOnce reports whether it is known without waiting that a result has the settings to which
// its query was adapted.
func (e *environment) confirmAtOnce(q *queryResult) bool {
	if !q.adapted.made {
		return true
	}
	tables := e.knlocal(q.Applied)
	return tables != nil && q.adapted.holds(tables)
}

// awaitTables is knlocal that waits for the settings, unless the request is on an event loop.
func (r *request) awaitTables(ctx context.Context, applied uint64) (tableFinder, error) {
	if tables := r.env.knlocal(applied); tables != nil {
		return tables, nil
	}
	if r.at.onLoop {
		return nil, errPostponed
	}
	return r.env.catalog.await(ctx, applied)
}

// adaptRead adapts a decoded read to its table, if it needs that.
func (r *request) adaptRead(ctx context.Context, op protocol.Op, m protocol.Message) error {
	bounds := r.decoder.Bounds()
	if r.result.adapted.made || !needsAdaptation(m, bounds) {
		return nil
	}
	if q, ok := m.(protocol.Screening); ok && q.Question().Saved != "" { // Only the whole catalog knows its table.
		return convertBounds(ctx, r, op, m, bounds)
	}
	tables, err := r.awaitTables(ctx, 0)
	if err != nil {
		return err
	}
	named := tableNamed(m)
	err = r.result.adapted.adapt(ctx, tables, named, m, bounds, r.route.mode, nil)
	if !errors.Is(err, errReadsStored) {
		return err
	}
	if r.at.onLoop {
		return errPostponed
	}
	if err := r.backend.permit(ctx, op, m); err != nil {
		return err
	}
	return r.result.adapted.adapt(ctx, tables, named, m, bounds, r.route.mode, r.backend.privileged())
}

// unknownIndex stands for the applied index of a read that has failed. No copy of the catalog
// covers it.
const unknownIndex = ^uint64(0)

// confirmRead returns errSettingsChanged if a read was adapted to other settings than those at its
// applied index. Otherwise it returns the error of the read. That the subject was not found is a
// result too, and has no applied index.
func (r *request) confirmRead(ctx context.Context, applied uint64, readErr error) error {
	a := &r.result.adapted
	switch {
	case !a.made:
		return readErr
	case a.rows && meansTableOne(a.named) && errors.Is(readErr, protocol.ErrNotFound):
		applied = unknownIndex
	case readErr != nil:
		return readErr
	}
	tables, err := r.awaitTables(ctx, applied)
	if err != nil {
		return err
	}
	if !a.holds(tables) {
		return errSettingsChanged
	}
	return readErr
}

// writtenRowsTable returns the table of a save or a delete of /data/v1. A write cannot be repeated,
// so a gateway does not rely on its copy of the catalog.
func (r *request) writtenRowsTable(ctx context.Context, named string) (string, error) {
	if !meansTableOne(named) {
		return named, nil
	}
	if r.env.local != nil {
		return rowsTableOf(r.env.local, named), nil
	}
	catalog, err := fetchCatalog(ctx, r.backend.privileged())
	if err != nil {
		return "", err
	}
	return rowsTableOf(catalog, named), nil
}
