package expr

// This file declares how the caller finds the reports that a function over time reads. Take
// mean(close, 3d) for a block of two subjects:
//
//   - The Walk describes what is wanted: three steps in the table of close, the clock of the
//     function. A step is one visited report. Step 0 is the current report, and higher steps are
//     older.
//   - The Walker, here the Source of the block, returns Steps with six rows: the three reports of
//     each subject, newest first.
//   - Each subject has a Window into those rows: [0, 3) and [3, 6).
//
// The machine evaluates close on the six rows, and reduces each Window to a mean (window.go).

// WalkKind selects the reports that a Walk visits.
type WalkKind uint8

// These are the kinds of walks. Each begins at step 0. If the row is itself a step in the same
// table, step 0 is the row's own report. Otherwise it is the latest report of the table that the
// row can see.
const (
	// Counted visits Count steps, starting at step Skip. A step without a report still gets a row,
	// but Block.Members does not include it. A window ends early if the history ends.
	Counted WalkKind = iota
	// Dated visits all reports of a daily table in the Walk.Months months or Walk.Days days that
	// end at step 0. If Walk.Last is set, it instead visits the reports in that span, in a table of
	// any cadence.
	Dated
	// Current visits only step 0, even if that report belongs to no period.
	Current
	// FiscalYear visits the last report that ends a fiscal year.
	FiscalYear
	// OtherSubject visits the report of Walk.Subject on the day of step 0. If Walk.Table is
	// NoTable, it visits that subject at the row's own time, without a report.
	OtherSubject
	// Ahead visits the report one step after step 0. This walk, and every walk from its steps, sees
	// beyond the dates that the query gives as "at" and "known_at".
	Ahead
	// MonthEnd goes back from the row's own day by the span Walk.Last, and visits the last report
	// of that calendar month.
	MonthEnd
)

// NoTable is the table of steps that have no report of their own.
const NoTable = -1

// Walk describes the reports that a function over time reads for each row of a block.
type Walk struct {
	Kind WalkKind
	// Table is the slot of the clock.
	Table int
	// These fields give the length of a step. The first field that is not 0 applies: a number of
	// reports, a number of calendar days in a daily table, or a number of months.
	Reports, Days, Months int
	// Skip is the first step that a Counted walk visits, and Count is its number of steps.
	Skip, Count int
	// Least is the minimum number of values that the function needs. A Walker may omit a window
	// with fewer steps, because its result would be missing.
	Least int
	// Whole is true if the history must cover the whole window of a Dated walk. There must then be
	// a report on or before the day that precedes the window.
	Whole bool
	// OneADay is true if a row gets no window where a step has an earlier report on its day. A step
	// is the last report of its day, so a sum or an extreme would leave the others out.
	OneADay bool
	// Total is true if the function adds up whichever values exist. A row then gets no window if
	// its steps pass over a period that only a report of another series and span covers, as the
	// steps through 10-Q reports pass over the fourth quarter.
	Total bool
	// Last is set for a walk that counts back from the row's own day instead of from step 0. It is
	// the 1y in mean(x, last 1y).
	Last Span
	// Subject is the key of the subject that an OtherSubject walk visits.
	Subject string
	// Keys replaces Subject if the key is computed.
	Keys *RowKeys
	// SameSpan keeps a window from mixing quarters with years in a table other than its clock. It
	// applies to the Current walk with which the steps of that window read the other table. The
	// walk then skips a report unless it covers as many months as the report that step 0 of the
	// window sees there.
	SameSpan bool
	// Age gives a row no window if its step 0 is overdue. It is set only if the rows are steps of
	// another table, or of no table.
	Age Age

	// The next four fields describe the arguments of the function. The windows of two rows may
	// visit the same report, but a Walker can let them share one step only if the arguments have
	// the same value there for both rows. Each field names a way in which the value can depend on
	// the row.

	// Flows is true if the arguments read a column of the clock with Place.SameSpan.
	Flows bool
	// OtherFlows is true if the arguments contain a walk with SameSpan.
	OtherFlows bool
	// Aged is true if the arguments read a column of the clock with Place.Within.
	Aged bool
	// Joins is true if the arguments read other tables or other subjects.
	Joins bool

	// Picks is true if only one step of each window is read, which Window.Step gives for Nth. A
	// Walker may then present the other steps as steps without a report.
	Picks bool
	Nth   int

	// Cost is the cost of the whole function for one subject. It is 0 in a nested walk.
	Cost float64
	// Vectors is how many numbers the machine holds for each step. A Walker can use it to limit the
	// memory of a batch.
	Vectors int
}

// Walker finds steps for its rows: the subjects of a block, or the steps of an outer function.
type Walker interface {
	// Walk returns the steps for a batch of rows. A batch is as many consecutive rows as the Walker
	// chooses to handle at once. The batch begins at the row with the index first, which must be 0
	// or the value of next from the previous call.
	//
	// The steps are valid until the next call. If wanted is not nil, the rows for which it is false
	// may be omitted. After an error, there are no steps.
	Walk(w *Walk, first int, wanted []bool) (steps Steps, next int)
}

// Steps is a sequence of rows, each of which is a report of a subject. An expression is evaluated
// on steps in the same way as on the subjects of a universe.
type Steps interface {
	Walker
	// Len returns the number of rows.
	Len() int
	// Windows returns the windows of the rows that have a step 0.
	Windows() []Window
	// Crowded returns the rows that have no window because of Walk.OneADay or Walk.Total.
	Crowded() []int32
	// Block returns the rows from i * BlockSize on. Blocks are requested in order, from 0.
	Block(i int) Block
	// Column fills dst with the values that Source.Numbers would return for all blocks. Rows that
	// are not members are missing.
	Column(place Place, column int, dst []float64)
}

// StoredSteps is an optional interface of Steps that lends the stored values of a window instead of
// copying them.
type StoredSteps interface {
	// Stored reports whether Borrow can read a column.
	Stored(place Place, column int) bool
	// Borrow returns the values of a column at the steps of the window with the given index,
	// including the additional steps of Window.More. The values are read-only, and valid until the
	// next call. Borrow may use spare, which is large enough to hold them.
	Borrow(window, column int, spare []float64) []float64
}

// Window says that the steps with the indexes [From, To) in a Steps are reduced to one result. Row
// is the index of the Walker's row that gets the result. The range runs from newest to oldest, and
// is never empty. The windows of a subject overlap where possible, so that the arguments are
// evaluated once for each step, and statistics can slide.
type Window struct {
	Row, From, To int32
	// More is the number of following rows that have the same window, each shifted one step further
	// back. For example, {Row: 0, From: 0, To: 3, More: 1} also stands for {Row: 1, From: 1, To:
	// 4}.
	More int32
}

// Step returns the index of the window's step nth, counted from 0, and whether the window has it. A
// negative nth selects the oldest step, provided that the window has more than -nth steps.
func (w Window) Step(nth int) (index int, ok bool) {
	index = int(w.From) + nth
	if nth < 0 {
		index = int(w.To) - 1
	}
	return index, max(nth, -nth) < int(w.To-w.From)
}

// LastYearEnd returns the latest day, on or before day, that is the last day of the given month (1
// to 12).
func LastYearEnd(day int64, month int) int64 {
	year, _, _ := civilDate(day)
	end := year*yearMonths + int64(month) - 1
	if lastDay(end) > day {
		end -= yearMonths
	}
	return lastDay(end)
}

// MonthAndDay returns the month of a day, numbered as in Calendar.Period, and the day of the month.
func MonthAndDay(day int64) (month, dayOfMonth int64) {
	year, inYear, dayOfMonth := civilDate(day)
	return year*yearMonths + inYear - 1, dayOfMonth
}

// Back returns the day that lies the given number of steps before day. The steps must be in days or
// months.
func (w *Walk) Back(day int64, steps int) int64 {
	if w.Days > 0 {
		return day - int64(steps*w.Days)
	}
	return Span{N: steps * w.Months, Unit: 'm'}.Start(day)
}
