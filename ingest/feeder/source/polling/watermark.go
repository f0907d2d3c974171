package polling

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Defaults of pipeline.Options.Overlap.
const (
	DefaultTimeOverlap   = "1m"
	DefaultNumberOverlap = "1000"
)

// watermark tracks the maximum of the column that grows with each change: an integer, or a time in
// seconds.
type watermark struct {
	name    string
	field   int
	kind    sqldb.Kind
	overlap int64
	value   int64
	known   bool

	zone *time.Location // of local times; nil = unknown
	now  int64          // by the source's clock, as a value of the column
	warn func(string)

	// An open transaction may commit rows with any time since its start.
	ceiling int64    // This is the last value before that start.
	horizon *horizon // It is nil until the first reading.
	resumed int64    // The stored watermark precedes the transactions of the first reading.
	hidden  bool     // The source does not show all transactions.
	// longest is the number of seconds for which a transaction is assumed to last if nothing shows
	// its start. It is the interval of comparisons, which find the rows of any longer transaction.
	longest int64
}

func newWatermark(f *pipeline.Feed, p *pipeline.Plan) (*watermark, error) {
	w := &watermark{name: f.Watermark, zone: f.Mapping.Form().Zone(), now: math.MaxInt64, warn: f.Warn.Once,
		ceiling: math.MaxInt64, resumed: math.MaxInt64, longest: int64(f.Compare / time.Second)}
	if stored, err := strconv.ParseInt(f.Record.Known().Position, 10, 64); err == nil {
		w.resumed = stored
	}
	if w.field = slices.IndexFunc(p.Fields, func(c sqldb.Column) bool { return c.Name == w.name }); w.field < 0 {
		return nil, fault.Stopf("-watermark %s: the source has no such column; a query must select it", w.name)
	}
	var err error
	switch w.kind = p.Fields[w.field].Kind; w.kind {
	case sqldb.Decimal:
		if w.overlap, err = strconv.ParseInt(cmp.Or(f.Overlap, DefaultNumberOverlap), 10, 32); err != nil || w.overlap < 0 {
			return nil, fault.Stopf("-overlap %s: the watermark is a number, so expected a count such as 1000", f.Overlap)
		}
	case sqldb.Local, sqldb.Instant:
		overlap, err := time.ParseDuration(cmp.Or(f.Overlap, DefaultTimeOverlap))
		if err != nil || overlap < 0 {
			return nil, fault.Stopf("-overlap %s: the watermark is a time, so expected a duration such as 5m", f.Overlap)
		}
		w.overlap = int64((overlap + time.Second - 1) / time.Second)
	default:
		return nil, fault.Stopf("-watermark %s: the column must be an integer, a date or a timestamp", w.name)
	}
	return w, nil
}

// parse returns the value of a cell. ok is false for NULL and for an invalid time, which order
// nothing.
func (w *watermark) parse(text string) (value int64, ok bool) {
	if w.kind == sqldb.Decimal {
		whole, _, _ := strings.Cut(text, ".")
		value, err := strconv.ParseInt(whole, 10, 64)
		return value, err == nil
	}
	const layout = "2006-01-02T15:04:05"
	n := min(len(text), len(layout))
	t, err := time.Parse(layout[:n], text[:n])
	return t.Unix(), err == nil && n > 0
}

// observe raises the watermark to that of a row. A time in the future does not count, or it would
// hide all changes until then.
func (w *watermark) observe(row *dataset.Row) error {
	const slack = 600 // seconds between reading the clock and the rows
	text := string(row.Fields[w.field])
	switch value, ok := w.parse(text); {
	case text == "":
		w.warn("rows whose watermark is NULL are read again by every poll; give the column a default")
	case !ok && w.kind == sqldb.Decimal:
		return fault.Stopf("-watermark %s: %.40s is not an integer of 64 bits", w.name, text)
	case !ok:
	case value > w.now:
		if value > w.now+slack {
			w.warn("rows whose watermark is in the future are read again after every change; if it is a local time, specify -time-zone")
		}
	case !w.known || w.capped(value) > w.value:
		w.value, w.known = w.capped(value), true
	}
	return nil
}

// capped limits a value to the ceiling. A day stays a day, by which settled recognizes it.
func (w *watermark) capped(value int64) int64 {
	if value > w.ceiling && value%protocol.SecondsPerDay == 0 {
		return protocol.DayStart(w.ceiling)
	}
	return min(value, w.ceiling)
}

// position returns the watermark for the cursor; "" if no row has had one.
func (w *watermark) position() string {
	if w == nil || !w.known {
		return ""
	}
	return strconv.FormatInt(w.value, 10)
}

// readClock sets now and the ceiling, and returns for how long the source has been running. A local
// time of an unknown zone is in UTC or in the server's zone, and the earlier one hides nothing.
func (w *watermark) readClock(ctx context.Context, origin source.Source) (uptime time.Duration, err error) {
	clock, err := origin.Clock(ctx)
	if err != nil {
		return 0, err
	}
	if clock == nil {
		w.warn("the source does not report its time and uptime, so only -compare finds a restore, or changes behind a watermark in the future")
		w.now, w.ceiling, w.hidden = math.MaxInt64, math.MaxInt64, true
		return math.MaxInt64, nil
	}
	switch now := clock.Now; {
	case w.kind == sqldb.Instant:
		w.now = now
	case w.kind == sqldb.Local && w.zone != nil:
		w.now = now + w.offsetAt(now)
	case w.kind == sqldb.Local:
		w.now = now + min(0, clock.Offset)
	}
	return time.Duration(clock.Uptime+1) * time.Second, w.readCeiling(ctx, origin, clock)
}

// readCeiling follows the reading of the clock. A transaction that it misses has thus ended, or has
// begun after now.
func (w *watermark) readCeiling(ctx context.Context, origin source.Source, clock *source.Clock) error {
	if w.kind == sqldb.Decimal {
		return nil
	}
	transactions, err := origin.Transactions(ctx)
	if err != nil {
		return err
	}
	offset := w.now - clock.Now
	if w.horizon == nil {
		w.horizon = newHorizon(min(w.now-w.longest, w.resumed)-offset, w.longest)
	}
	w.ceiling, w.hidden = math.MaxInt64, transactions.Hidden
	if earliest := w.horizon.advance(clock.Now, transactions.Open); earliest < clock.Now {
		w.ceiling = earliest + offset - 1
	}
	return nil
}

func (w *watermark) offsetAt(seconds int64) int64 {
	_, offset := time.Unix(seconds, 0).In(w.zone).Zone()
	return int64(offset)
}

// recent selects the rows from the overlap on. The overlap of a time grows to cover the
// transactions that cannot be seen, such as those of a replica's primary. Near a change of the
// local clocks, it also grows by that change.
func (w *watermark) recent(onReplica bool) source.Mark {
	from := w.value - w.overlap
	if w.kind != sqldb.Decimal && (w.hidden || onReplica) {
		from = min(from, w.value-w.longest)
	}
	if w.kind == sqldb.Local && w.zone != nil {
		step := w.offsetAt(from-protocol.SecondsPerDay) - w.offsetAt(w.value+protocol.SecondsPerDay)
		from -= max(step, -step)
	}
	return source.Mark{Column: sqldb.Column{Name: w.name, Kind: w.kind}, From: from}
}

// settled reports whether rows whose watermarks have not changed for some time can no longer change
// without them. A day, as a date or as 20240131, stays the same for all changes of that day.
func (w *watermark) settled(quiet time.Duration) bool {
	const resolution, days = 2 * time.Second, 3
	if w.kind == sqldb.Decimal {
		day, err := time.Parse("20060102", w.position())
		return quiet > resolution && (err != nil || time.Since(day).Abs() > days*24*time.Hour)
	}
	if w.value%protocol.SecondsPerDay == 0 && min(w.now, time.Now().Unix())-w.value < days*protocol.SecondsPerDay {
		return false
	}
	return quiet > max(resolution, time.Duration(w.overlap)*time.Second)
}
