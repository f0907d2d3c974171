package screen

import "math"

// Cadence is how often a table has reports. A larger value is finer.
type Cadence int

// The cadences.
const (
	Quarterly Cadence = iota
	Monthly
	Daily
)

// World is the data on which expressions are evaluated. Tables are identified by one name each, and
// "" is the table of the query.
type World struct {
	Day      int                          // the date of the query, in days since 1970-01-01
	Subjects []*Subject                   // the universe
	Find     func(key string) *Subject    // any subject, for of(); nil if there is none
	Tables   map[string]map[string]string // table -> indicator -> kind
	Cadences map[string]Cadence
	Spans    map[string]Spans
	Aliases  map[string]string // other names of tables -> their name in Tables
	Columns  map[string]string // name -> expression
	// OnDay returns the world of the screen of a step's day.
	OnDay func(Step) *World
	// LastDay returns the day of the newest report that any subject has in a table.
	LastDay func(table string) int
	// FirstTimely returns the oldest report day that is not overdue for a subject with a history in
	// a table, if ages count from a day. If it is nil, no report is overdue.
	FirstTimely func(table string, from int, history []*Report) int
	// AgesFrom returns the day from which the ages of a subject count outside functions over time.
	// The subject is nil inside of().
	AgesFrom func(table string, of *Subject) int
	// HoldsEvents reports whether a table is one of events. If it is nil, no table is.
	HoldsEvents func(table string) bool
	// HoldsEstimates reports whether a table is a monthly or quarterly one of forecasts, and
	// ReadsEstimates whether the query reads it as such. If they are nil, no table is.
	HoldsEstimates, ReadsEstimates func(table string) bool
	// LastPriceDay returns the day whose estimates a subject has if all its periods have ended.
	LastPriceDay func(of *Subject) (day int, ok bool)
	// InFormula is true if the expressions are those of stored formulas.
	InFormula bool
	// ofOddReports is set only in the copy that oddLengths makes.
	ofOddReports bool
	// Undecided, if not nil, is set when a result depends on what the specification leaves open.
	Undecided *bool

	parsed map[string]*Expression // columns, by mistake and expression
	inputs map[input]any          // the arguments of universe functions
}

// Step is where a universe function stands inside a function over time.
type Step struct {
	Day       int
	Next      int // the next day on which the query sees a report of the subject, or Uncut.Until
	Gap       int // the days since the previous such day, or without one until Next
	Clock     string
	Hindsight bool // inside ahead
}

type input struct {
	term    *term
	subject *Subject
}

// Among returns the world with another universe.
func (w *World) Among(subjects []*Subject) *World {
	narrowed := *w
	narrowed.Subjects, narrowed.inputs = subjects, nil
	return &narrowed
}

// table returns the name under which Tables has a table.
func (w *World) table(name string) string {
	if same, ok := w.Aliases[name]; ok {
		return same
	}
	return name
}

// column returns the expression of the named column that t refers to, or nil.
func (w *World) column(t *term, mistake string) *term {
	text, ok := w.Columns[t.text]
	if !ok || t.what != "name" || t.exact || t.table != "" {
		return nil
	}
	x := w.parsed[mistake+"\x00"+text]
	if x == nil {
		var err error
		if x, err = parse(text, mistake); err != nil {
			panic(err)
		}
		w.markEvents(x.root)
		if w.parsed == nil {
			w.parsed = map[string]*Expression{}
		}
		w.parsed[mistake+"\x00"+text] = x
	}
	return x.root
}

// attribute returns the attribute that t names, or "".
func (w *World) attribute(t *term) string {
	if t.what != "name" || t.exact || t.table != "" || types[t.text] == "" {
		return ""
	}
	_, isIndicator := w.Tables[""][t.text]
	if _, isColumn := w.Columns[t.text]; t.text == "at" && (isIndicator || isColumn) {
		return ""
	}
	return t.text
}

// Subject has attributes, and reports in tables.
type Subject struct {
	Texts   map[string]string // subject, name, status, category
	Listing *int              // day
	Tags    map[string][]string
	Topics  []string
	// History returns the reports of a table that are visible to the query and within a cut, newest
	// first.
	History func(table string, cut Cut) []*Report
}

// Cut limits a history further than the query does. Both days are inclusive.
type Cut struct {
	Until int // the last report day
	Known int // the last declare day
	// Hindsight lifts the query's own limits, at and known_at.
	Hindsight bool
}

// Uncut leaves a history as the query sees it.
var Uncut = Cut{Until: math.MaxInt32, Known: math.MaxInt32}

// Listed is the Series of a report whose type has a span in the table's series. The span of any
// other report is known only from its neighbors.
const Listed = "series"

// Report is one report.
type Report struct {
	Value   func(indicator string) float64 // adjusted for splits; NaN if it is missing
	Texts   map[string]string              // report_type, period
	Day     int
	Second  int // It is the time of day of the report date.
	Declare *int
	Year    int
	Series  string // reports of one series form a sequence
	Months  int    // that its flows span
	Period  int    // year * 12 + month of the end of its period; 0 if it belongs to none
	Quarter int    // of the fiscal year
	YearEnd int    // the month in which its fiscal year ends
}
