package protocol

// Head is what a row says about its report besides the values.
type Head struct {
	ReportDate  int64 // UTC seconds
	DeclareDate Instant
	Type        string
	Period      string
	Year        int32 // never 0: the year of ReportDate where none was written
}

// Result is the one form in which every ranking, series and row is answered: rows of a subject,
// columns of values.
//
//	query           rows                  groups
//	Snapshot        one per subject       none: Groups is empty
//	Period, Recent  reports, newest first one per subject
//	SelectPeriod    subjects, ranked      one per UTC day, days descending
//	Get, Search     reports, oldest first one per subject
//
// A Result is reused: Reset keeps its slices. It is not safe for concurrent use.
type Result struct {
	Applied uint64 // applied index of the moment that the whole answer shows
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	With  With     // what the answer carries besides keys and values
	IDs   []string // name of each column, as the request spelled it; for Get and Search the table's ids
	// Subjects has one entry per row. Over the wire only Key is filled unless WithSubjects was
	// asked for.
	Subjects []*Subject
	// Ordinals has the position of each row's subject in the engine, where that has filled in a
	// page of newest reports; else it is empty. They are dense, so that they suit as indexes of
	// caches. They are not the subjects' Numbers, and are not encoded.
	Ordinals []uint32
	short    []ShortKey // of Subjects, or empty (AppendRow)
	folded   int        // rows that Subjects leaves out (AppendGroup)
	// Heads has one entry per row where the query carries reports (With), else it is empty.
	Heads []Head
	// instead of Heads (PackHeads)
	packed         []uint64
	types, periods []string
	// Values is column-major: column c is Values[c*Rows() : (c+1)*Rows()]; Missing = no value.
	Values []float64
	// Groups holds the end row (exclusive) of each group.
	Groups []int32
	// Stamps has one entry per group of Get and Search, else it is empty.
	Stamps []Stamp
	// Numbers has the number of each subject that the query lists by key, in that order, where it
	// asks for them (WithNumbers); 0 = there is no such subject, or it has none.
	Numbers Numbers
	// Total counts the subjects of a Search before paging.
	Total int
	// Notices are those of a ranking that requests them. They may be kept.
	Notices []Notice
	// Renamed has the former keys by which the query has listed the subjects of some rows, in byte
	// order. It may be kept. A response with this field is never cached, because clients without
	// the feature must not get it.
	Renamed []Renamed `wire:"renamed,max=maxList,feature=former_keys"`
	// Disk reports that the answer took rows from disk (docs/internals/spec/semantics.md, rule 24).
	// It is not encoded.
	Disk bool
	// EncodeOnly is set by a caller that only counts the rows and appends the message. Subjects and
	// Heads may then be in a form that costs less to fill in and to encode, and that nothing else
	// can read. Reset leaves it as it is.
	EncodeOnly bool
}

// Stamp is when the first and the last write to a subject in a table were ordered, in UTC seconds.
type Stamp struct {
	Create, Update int64
}

// Rows returns the number of rows.
func (r *Result) Rows() int { return len(r.Subjects) + r.folded }

// Column returns the values of column c, one per row. It is valid as long as the Result is not
// reset.
func (r *Result) Column(c int) []float64 {
	n := r.Rows()
	return r.Values[c*n : (c+1)*n : (c+1)*n]
}

// Value returns the value of column c in a row.
func (r *Result) Value(row, c int) float64 { return r.Values[c*r.Rows()+row] }

// Group returns the rows of group g: from (inclusive) to (exclusive).
func (r *Result) Group(g int) (from, to int) {
	if g > 0 {
		from = int(r.Groups[g-1])
	}
	return from, int(r.Groups[g])
}

// Reset empties the result and keeps its memory.
func (r *Result) Reset() {
	clear(r.Subjects) // do not keep an old root alive
	clear(r.Heads)
	*r = Result{
		IDs:        r.IDs[:0],
		Subjects:   r.Subjects[:0],
		Ordinals:   r.Ordinals[:0],
		short:      r.short[:0],
		Heads:      r.Heads[:0],
		Values:     r.Values[:0],
		Groups:     r.Groups[:0],
		Stamps:     r.Stamps[:0],
		Numbers:    r.Numbers[:0],
		EncodeOnly: r.EncodeOnly,

		packed: r.packed[:0],
	}
}

// SubjectList answers ListSubjects: subjects in key order, or the best matches first.
type SubjectList struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale    Staleness
	Subjects []*Subject `wire:"subjects,max=MaxLimit"`
	// History has the versions of those of them that have dated ones, in the same order, where the
	// query asks for it: of each what counts from the beginning, and then by day.
	History []SubjectVersion `wire:"history,max=MaxResultRows"`
	// Numbers has the number of each subject, where the query asks for them; 0 = it has none.
	Numbers Numbers `wire:"numbers"`
}

// Catalog answers which tables there are, by number.
type Catalog struct {
	Applied uint64
	Version uint64   `wire:"version"` // applied index of the newest change to the catalog
	Tables  []*Table `wire:"tables,max=MaxTables"`
}

// Stat is one named figure of a node. Text is set for those that are not numbers.
type Stat struct {
	Name   string  `wire:"name"`
	Number float64 `wire:"number"`
	Text   string  `wire:"text"`
}

// MaxStats is how many figures STATS may answer.
const MaxStats = 4_096

// StatList answers STATS.
type StatList []Stat
