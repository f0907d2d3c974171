package dataset

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// declareDateColumn is the canonical column of declare dates.
const declareDateColumn = "declare_date"

// declareDate reads where the declare dates are: in the first of some columns that has one, or one
// date for all rows. The option declare-date replaces the columns of the section.
func (m *mappingParser) declareDate(s section) (err error) {
	if m.changesOnly, err = s.flag("changes_only"); err != nil {
		return err
	}
	if m.afterPeriod, err = s.flag("after_period"); err != nil {
		return err
	}
	column, constant, err := m.place(s, "declare-date")
	if err != nil {
		return err
	}
	columns, knownBy := append([]string{column}, list(s.values["fallback"])...), s.values["known_by"]
	if _, given := m.words["declare-date"]; given {
		if columns = list(column); columns == nil && constant == "" {
			return errors.New("column is missing; specify a column, or =DATE for all rows")
		}
		m.replaced = slices.Concat([]string{declareDateColumn, s.values["column"], knownBy}, list(s.values["fallback"]))
		knownBy = ""
	} else if column == "" && len(s.order) > 0 {
		return errors.New("column is missing")
	} else if column == "" {
		return nil
	}
	if err := m.declareColumns(columns, constant, s); err != nil {
		return err
	}
	if m.knownBy = knownBy != ""; m.knownBy {
		if err := m.date(kindKnownBy, knownBy, s.values["layout"]); err != nil {
			return err
		}
	}
	if column := s.values["time"]; column != "" {
		if s.values["time_layout"] == "" {
			return errors.New("time_layout is missing")
		}
		return m.date(kindDeclareTime, column, s.values["time_layout"])
	}
	return nil
}

func (m *mappingParser) declareColumns(columns []string, constant string, s section) error {
	layout, err := m.layout(s.values["layout"])
	if err != nil {
		return err
	}
	if constant != "" {
		m.constantDeclared = dateText{layout, constant}
		if _, err = layout.Parse(constant); err != nil {
			return fmt.Errorf("%s: %w", constant, err)
		}
	}
	nulls := list(s.values["null"])
	for i, text := range nulls {
		nulls[i] = wholeText(text)
	}
	for i, column := range columns {
		act := action{kind: kindDeclareDate, layout: layout, nulls: nulls}
		if len(columns) > 1 || m.afterPeriod {
			act.rank = i + 1
		}
		if err := m.use(column, act); err != nil {
			return err
		}
	}
	return nil
}

// declaration is what the assembler knows about the declare date of the current row.
type declaration struct {
	rank    int // of the column that gave the date
	knownBy protocol.Instant
	// offers are the dates of all columns, if the choice depends on the report date, whose column
	// may come later in the row.
	offers []offer
}

// offer is the date in one of several columns of declare dates.
type offer struct {
	rank  int
	date  cells.Date
	shift int32
}

// errNotAfterPeriod is the reason of a row that would count as known from its report date.
var errNotAfterPeriod = errors.New("no column of publication dates has a day after the report date, " +
	"which the mapping requires (after_period)")

// setDeclared uses one of several columns of declare dates, or the column known_by. A marker such
// as NaN leaves the date to the others.
func (a *assembler) setDeclared(act *action, text string) error {
	if a.numbers.IsMissing(text) || text == "NaT" {
		return nil
	}
	date, shift, err := a.time(act, text)
	a.said = true
	if act.kind == kindKnownBy {
		a.declared.knownBy = protocol.At(date.Seconds)
	} else if a.afterPeriod {
		a.declared.offers = append(a.declared.offers, offer{act.rank, date, shift})
	} else {
		a.prefer(offer{act.rank, date, shift})
	}
	return err
}

// prefer takes a declare date, unless a column that is listed earlier has given one.
func (a *assembler) prefer(o offer) {
	if a.declared.rank == 0 || o.rank < a.declared.rank {
		a.declared.rank, a.dates.row.declare, a.shift.DeclareDate = o.rank, o.date, o.shift
		a.report.DeclareDate.Given = true
	}
}

// chooseAfterPeriod takes the first declare date that is after the day of the report date. Some
// vendors repeat the report date for restated figures, which were not known on that day.
func (a *assembler) chooseAfterPeriod() *fault {
	for _, o := range a.declared.offers {
		if protocol.DayStart(o.date.Seconds) > a.dates.row.report.Seconds {
			a.prefer(o)
		}
	}
	if !a.report.DeclareDate.Given {
		return &fault{column: declareDateColumn, reason: errNotAfterPeriod}
	}
	return nil
}

// setDeclareTime uses the column with the time of the declare date.
func (a *assembler) setDeclareTime(act *action, text string) error {
	if act.layout.OfDay() {
		clock, err := a.dates.read(&act.layout, cells.Text, text)
		a.clock, a.clockOf = clock.Seconds, &act.layout
		return err
	}
	date, err := a.readDate(&act.layout, a.typed, text)
	a.moment = date.Seconds
	return err
}

const (
	// announcementLag is by how much an announcement may follow the day on which a vendor has the
	// values. A longer lag means that the date is that of a later filing.
	announcementLag = 7 * protocol.SecondsPerDay
	// lateAfter is the time after a period's end from which a filing is that of the following year.
	lateAfter = 300 * protocol.SecondsPerDay
)

// applyKnownBy moves a declare date back to the day on which the values are known to have existed.
// It reports whether the date is still that of a filing a year later.
func (a *assembler) applyKnownBy() (late bool) {
	d, known := &a.report.DeclareDate, a.declared.knownBy
	if known.Given && known.Seconds >= a.report.ReportDate && (!d.Given || d.Seconds-known.Seconds > announcementLag) {
		*d = protocol.Instant{Given: true, Seconds: protocol.DayStart(a.dates.Zone.DeclareTime(known.Seconds))}
	}
	return d.Given && d.Seconds-a.report.ReportDate > lateAfter
}
