package dataset

import (
	"cmp"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// MarketOf returns the market of a table. A new table without a cadence counts as daily, and the
// importer checks that its dates agree.
func MarketOf(t *protocol.Table) (times.Market, error) {
	m, err := times.MarketOf(t)
	if t.Number == 0 && t.Cadence == protocol.CadenceUnknown {
		m.Daily = m.Zone.Given()
	}
	return m, err
}

// Expect gives a new table the settings of its description that decide how dates are stored, unless
// it has its own. The described indicators keep their spellings. about may be nil.
func (s *SourceOptions) Expect(about *protocol.Table) {
	s.about = about
	if t := &s.Table; t.Number == 0 && about != nil {
		t.MarketZone, t.Cadence = cmp.Or(t.MarketZone, about.MarketZone), cmp.Or(t.Cadence, about.Cadence)
		t.LocalMidnights = t.LocalMidnights || about.LocalMidnights
	}
}

// Recency orders the rows that a market zone gives one identity: by the time of the report date,
// and then by the declare time. It is 0 for a row of days, which precedes every time on those days.
type Recency int64

// declareBits is the number of low bits of a Recency that have the declare time.
const declareBits = 20

// HasReportTime reports whether the report date had a time of day.
func (r Recency) HasReportTime() bool { return r>>declareBits != 0 }

// Timing describes the times of day of a record.
type Timing struct {
	Recency Recency
	// Merged counts the values that gave way to a later time, in a form with a row for each value.
	Merged int32
	// Timed is set if a date of the row is not a calendar day, with or without a market zone.
	Timed bool
	// MovedBack is set if the report date is a cells.UTCMidnight that became the day before.
	MovedBack bool
	// Moved is set if the report date is a time that was moved to the day of its own offset.
	Moved bool
}

// Add adds the timing of another value of the same report.
func (t *Timing) Add(other Timing) {
	t.Recency, t.Timed, t.MovedBack = max(t.Recency, other.Recency), t.Timed || other.Timed, t.MovedBack && other.MovedBack
}

// MovedBackWarning is the warning about a source in which every report has Timing.MovedBack.
const MovedBackWarning = "every report date is 00:00:00 UTC, which is on the day before in the market zone, and is stored as that earlier day; " +
	"if the column holds days, specify -time-zone UTC"

// rowDates are the dates of a row as its cells have them.
type rowDates struct{ report, declare cells.Date }

// dateText is a date that a mapping gives to all rows. It is read again for each table.
type dateText struct {
	layout cells.Layout
	text   string // "" = there is none
}

func (d *dateText) given() bool { return d.text != "" }

// dating converts the dates of rows to those that their table stores.
type dating struct {
	times.Market
	wall          *time.Location // see cells.Clock.Default
	constant, row rowDates
	utc           utcDates
	utcDays       bool // The user has asked for UTC days.
	ownDays       bool // Times move to the day of their offset.
}

func newDating(o *SourceOptions) (d dating, err error) {
	if d.Market, err = MarketOf(&o.Table); err != nil {
		return d, err
	}
	if d.wall = d.Zone.Location(); o.Exported {
		d.wall = time.UTC
	}
	d.utcDays = o.Mapping.Form().utcDays
	d.ownDays = !d.utcDays
	if o.Mapping == nil {
		return d, nil
	}
	if d.constant.report, err = d.readConstant(o.Mapping.constantDate); err != nil {
		return d, err
	}
	d.constant.declare, err = d.readConstant(o.Mapping.constantDeclared)
	return d, err
}

func (d *dating) readConstant(c dateText) (cells.Date, error) {
	if !c.given() {
		return cells.Date{}, nil
	}
	return d.read(&c.layout, cells.Text, c.text)
}

// read reads a cell with a layout that belongs to the caller.
func (d *dating) read(layout *cells.Layout, t cells.Type, content string) (cells.Date, error) {
	layout.Default = d.wall
	return layout.Date(t, content)
}

// timed reports whether a date of the current row, whose report is r, has a time of day.
func (d *dating) timed(r *protocol.Report) bool {
	return d.row.report.Kind|d.row.declare.Kind != cells.CalendarDay || r.DeclareDate.Seconds != d.row.declare.Seconds
}

// convert gives the report of a timed row the dates that are stored.
func (d *dating) convert(r *protocol.Report) Timing {
	t := Timing{Timed: true}
	if !d.Zone.Given() {
		return t
	}
	if instant := r.ReportDate; d.Daily && d.row.report.Kind != cells.CalendarDay {
		r.ReportDate = d.Zone.Day(instant)
		t.Recency = Recency(instant-r.ReportDate+protocol.SecondsPerDay) << declareBits
		t.MovedBack = d.row.report.Kind == cells.UTCMidnight && r.ReportDate < instant
	}
	if instant := r.DeclareDate.Seconds; d.row.declare.Kind != cells.CalendarDay || instant%protocol.SecondsPerDay != 0 {
		stored := d.Zone.DeclareTime(instant)
		if stored%protocol.SecondsPerDay == 0 { // any other time is an identity of its own
			t.Recency |= Recency(instant - stored + protocol.SecondsPerDay)
		}
		r.DeclareDate.Seconds = stored
	}
	return t
}

// misdated returns a date of the current row that is not stored on its local day, and the kind of
// guess that says so.
func (d *dating) misdated() (date cells.Date, kind int, found bool) {
	date = d.row.report
	switch {
	case d.Daily, d.utcDays:
		return date, 0, false
	case d.Zone.Given():
		return date, guessNotDaily, date.Kind == cells.Moment && d.Zone.Day(date.Seconds) != protocol.DayStart(date.Seconds)
	case !date.OnOtherDay() && d.row.declare.Offset > 0: // no zone moves a declare time back
		date = d.row.declare
	}
	return date, guessLocalDay, date.OnOtherDay()
}

// time reads a date, and returns its shift too.
func (a *assembler) time(act *action, text string) (date cells.Date, shift int32, err error) {
	date, err = a.readDate(&act.layout, a.typed, text)
	if err == nil && a.dates.Daily && act.kind == kindReportDate && a.dates.utc.ambiguous(a.dates.Zone, date, text) {
		a.guess(guessUTCMidnight, a.dates.utc.midnight)
	}
	return date, act.layout.Shift(a.typed, text, date), err
}

// finishDates combines the date columns of the current row into the dates of its report.
func (a *assembler) finishDates(rec *Record) (f *fault) {
	if a.afterPeriod && a.dated {
		if f := a.chooseAfterPeriod(); f != nil {
			return f
		}
	}
	row, d := &a.dates.row, &a.report.DeclareDate
	a.report.ReportDate, d.Seconds = row.report.Seconds, row.declare.Seconds
	if d.Given && a.moment > d.Seconds {
		d.Seconds = min(a.moment, d.Seconds+protocol.SecondsPerDay-1)
	} else if d.Given && a.clock != 0 {
		var err error
		if row.declare, err = a.clockOf.OnDay(d.Seconds, a.clock); err != nil {
			return &fault{column: declareDateColumn, reason: err}
		}
		d.Seconds = row.declare.Seconds
	}
	rec.Late = a.hasKnownBy && a.applyKnownBy()
	rec.Timing, f = a.storeDates()
	return f
}

// storeDates gives the current report the dates that its table stores.
func (a *assembler) storeDates() (Timing, *fault) {
	if a.dates.Daily {
		a.shift.ReportDate = 0 // no stored report date has a time
	}
	if !a.dates.timed(&a.report) {
		return Timing{}, nil
	}
	moved := a.dates.ownDays && a.moveToOwnDays()
	if date, kind, found := a.dates.misdated(); found && (a.guesses == nil || a.guesses[kind] == "") {
		a.guess(kind, date.String())
	}
	timing := a.dates.convert(&a.report)
	timing.Moved = moved
	switch r := &a.report; {
	case r.ReportDate < protocol.MinTime || r.ReportDate > protocol.MaxTime:
		return timing, &fault{column: protocol.ReportDateField, reason: times.ErrRange}
	case r.DeclareDate.Seconds > protocol.MaxTime:
		return timing, &fault{column: declareDateColumn, reason: times.ErrRange}
	}
	return timing, nil
}

// moveToOwnDays puts the times of the current report that no market zone converts on the days of
// their own offsets, and reports whether the report date has moved. A declare time never moves
// back, since the report would be known too early.
func (a *assembler) moveToOwnDays() (moved bool) {
	row, r := &a.dates.row, &a.report
	if !a.dates.Zone.Given() && row.declare.OnOtherDay() && row.declare.OnOwnDay() > r.DeclareDate.Seconds {
		own := row.declare.OnOwnDay()
		a.shift.DeclareDate = int32(r.DeclareDate.Seconds - own)
		row.declare, r.DeclareDate.Seconds = cells.Date{Seconds: own}, own
	}
	if a.dates.Daily || !row.report.OnOtherDay() {
		return false
	}
	own := row.report.OnOwnDay()
	a.shift.ReportDate = int32(r.ReportDate - own)
	row.report, r.ReportDate = cells.Date{Seconds: own}, own
	return true
}

// DayWarning returns the warning about dates that are not stored on their local day; "" = none. g
// may be nil.
func (g *Guesses) DayWarning() string {
	if g == nil {
		return ""
	}
	return g[guessLocalDay] + g[guessNotDaily] + g[guessUTCMidnight] // a table has only one of them
}

// Market returns the market of the converter's table.
func (c *Converter) Market() times.Market { return c.dates.Market }

// SubjectFields returns the fields that have the subject.
func (c *Converter) SubjectFields() []int { return c.sortedFields(kindSubject) }

// DateField returns the field that is the whole report date; -1 = there is none.
func (c *Converter) DateField() int {
	for i, actions := range c.actions[:c.width] {
		for _, act := range actions {
			if act.kind == kindReportDate && act.from|act.to == 0 {
				return i
			}
		}
	}
	return -1
}
