package expr

// WalkKind selects the reports that a Walk visits.
type WalkKind uint8

// The kinds of walks. Each begins at step 0: the row's own report if the row is a step in the same
// table, and otherwise the latest report of the table that the row can see.
const (
	// Counted visits Count steps from step Skip on. A step without a report is a row that is not a
	// member of its block. A window ends early where the history does.
	Counted WalkKind = iota
	// Dated visits all reports of a daily table in the last Months months, or those of any table
	// in the span Last.
	Dated
	// Current visits step 0, even if it belongs to no period.
	Current
	// FiscalYear visits the last report that ends a fiscal year.
	FiscalYear
	// OtherSubject visits the report of Subject on the day of step 0. With NoTable it visits the
	// subject at the row's own time, without a report.
	OtherSubject
	// Ahead visits the report one step after step 0. It, and every walk from its steps, ignores the
	// query's at and known_at.
	Ahead
	// MonthEnd visits the last report of the calendar month that is Last before the row's own day.
	MonthEnd
)

// NoTable is the table of steps that have no report of their own.
const NoTable = -1

// Walk describes the reports that a function over time reads for each row of a block.
type Walk struct {
	Kind  WalkKind
	Table int // the clock
	// A step is so many reports, or calendar days of a daily table, or else so many months.
	Reports, Days, Months int
	Skip, Count           int
	Least                 int // a window of fewer steps may be left out
	// Whole requires of a Dated walk a report on or before the day that precedes the window.
	Whole bool
	// Last is the span of a walk that counts from the row's own day instead of from step 0.
	Last    Span
	Subject string
	Keys    *RowKeys // replaces Subject if the key is computed
	// SameSpan makes a Current walk skip a report whose span differs from that of the report that
	// the row's step 0 sees.
	SameSpan bool

	// The rest describes the argument. Rows can share a step only if it has one value for all of
	// them.
	Flows      bool // it reads a column of the clock with Place.SameSpan
	OtherFlows bool // it has a walk with SameSpan
	Aged       bool // it reads a column of the clock with Place.Within
	Joins      bool // it reads other tables or subjects

	// Cost is that of the whole function for one subject. It is 0 in a nested walk.
	Cost float64
	// Vectors is how many numbers the machine holds for each step.
	Vectors int
}

// Walker finds steps for its rows: the subjects of a block, or the steps of an outer function.
type Walker interface {
	// Walk returns the steps of a batch of rows, and the first row of the next batch. first is 0,
	// or what the previous call returned. The steps are valid until the next call. Rows for which a
	// non-nil wanted is false may be left out. After an error there are no steps.
	Walk(w *Walk, first int, wanted []bool) (steps Steps, next int)
}

// Steps is a sequence of rows that are reports of subjects, for which an expression is evaluated as
// it is for the subjects of a universe.
type Steps interface {
	Walker
	// Len returns the number of rows.
	Len() int
	// Windows returns the windows of the rows that have a step 0.
	Windows() []Window
	// Block returns the rows from i * BlockSize on. Blocks are requested in order, from 0.
	Block(i int) Block
	// Column fills dst with what Source.Numbers returns for all blocks, and makes the rows missing
	// that are not members.
	Column(at Place, column int, dst []float64)
}

// StoredSteps is Steps that can lend the values of a window instead of copying them. Steps need not
// be one.
type StoredSteps interface {
	// Stored reports whether Borrow can read a column.
	Stored(at Place, column int) bool
	// Borrow returns the values of the steps of a window, with those of Window.More. They are
	// read-only, and valid until the next call. spare has room for them.
	Borrow(window, column int, spare []float64) []float64
}

// Window is the steps [From, To) of one row, newest first. It is not empty. The windows of a
// subject overlap where they can, so that the argument is evaluated once per step and statistics
// slide.
type Window struct {
	Row, From, To int32
	// More says that so many following rows have the same window, each one step further back.
	More int32
}

// LastYearEnd returns the last day up to day that ends the given month, 1 to 12, of a year.
func LastYearEnd(day int64, month int) int64 {
	year, _, _ := civil(day)
	end := year*yearMonths + int64(month) - 1
	if lastDay(end) > day {
		end -= yearMonths
	}
	return lastDay(end)
}

// MonthAndDay returns the number of a day's month, counted as Calendar.Period does, and its day of
// the month.
func MonthAndDay(day int64) (month, dayOfMonth int64) {
	year, inYear, dayOfMonth := civil(day)
	return year*yearMonths + inYear - 1, dayOfMonth
}

// Back returns the day that is so many steps of days or months before another.
func (w *Walk) Back(day int64, steps int) int64 {
	if w.Days > 0 {
		return day - int64(steps*w.Days)
	}
	return Span{N: steps * w.Months, Unit: 'm'}.Start(day)
}
