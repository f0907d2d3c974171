package expr

// The package stores no data. This file declares how the caller supplies the data: a Universe is
// divided into Blocks of up to BlockSize rows, and the Source of a block returns one value for each
// row. A row is a subject or, inside a function over time, a step, which is one earlier report of a
// subject (walk.go).

// BlockSize is the maximum number of rows in a block.
const BlockSize = 256

// Place selects the report from which each row reads a value, and how the value is read. If only
// Table is set, the row reads its own report, as it was filed.
type Place struct {
	// Table is the slot of the table in the Catalog.
	Table int
	// Other is true if the Source must look up the subject's latest visible report in the table,
	// instead of using the row's own report. It is set for a table other than the query's table,
	// and for a read with Within. The rows are then subjects.
	Other bool
	// SameSpan is true if the rows are steps, and a value is missing unless its report covers as
	// many months as the report at step 0.
	SameSpan bool
	// Within is the maximum age of the report. If the rows are steps, only the report at step 0 is
	// tested, once for all steps. The zero value allows any age.
	Within Span
	// Age is set only together with Exists. A report that is overdue then does not count.
	Age Age
	// Earlier moves the read back from that report by this many months. Explanations use it for the
	// inputs of sq and ttm.
	Earlier int
	// Flow selects the value as it was filed, or a value that is derived from several reports, such
	// as the trailing year.
	Flow Reading
	// Formula is true if the column is a formula with functions of the universe. The rows are then
	// subjects.
	Formula bool
	// Exists is true if the caller tests only whether each row has a report, so that any number may
	// stand for the result of Source.Positions. The rows are then subjects.
	Exists bool
}

// Report holds the properties of a report that functions over time need. The zero value means that
// there is no report.
type Report struct {
	// Exists is true if the report exists, and the subject's current report has a fiscal period
	// from which to count.
	Exists bool
	// Quarter is the quarter of the fiscal year, from 1 to 4. It is 0 in a monthly table.
	Quarter uint8
	// Months is the number of months that the flows of the report cover, such as 3 or 12.
	Months uint8
}

// GroupKey says how a universe is divided into groups.
type GroupKey struct {
	// By is Category, Status or Topics. Here Topics does not mean the topics of a subject: it means
	// that the subjects are grouped by their tag of the kind that Kind names.
	By Attribute
	// Kind is empty unless the subjects are grouped by a tag.
	Kind string
	// All is true if the call has no "by". The whole universe is then one group, except in a
	// grouped query, whose own groups apply.
	All bool
}

// Source supplies the data for the rows of one block. dst has the length of the block. Each method
// either fills and returns dst, or returns its own memory, which must not change while the block is
// in use. Rows that are not members of the universe may have any value.
type Source interface {
	Walker
	// Numbers returns the values of an indicator. A missing value is NaN. Infinities are not
	// allowed.
	Numbers(place Place, column int, dst []float64) []float64
	// Values returns a numeric attribute: the year, or a date as days since 1970-01-01 in UTC. A
	// missing value is NaN.
	Values(a Attribute, dst []float64) []float64
	// Texts returns a text attribute. A missing value is "".
	Texts(a Attribute, dst []string) []string
	// Sets returns the texts of the tags of a kind, or the topics if kind is empty.
	Sets(kind string, dst *Sets) *Sets
	// Positions returns a number that identifies each row's report within its series, or NaN if
	// there is no report.
	Positions(place Place, dst []float64) []float64
	// Groups returns the group of each subject, or a negative number if it has no group. Groups are
	// numbered from 0, and a number has the same meaning in all blocks.
	Groups(key GroupKey, dst []int32) []int32
}

// Universe is the set of subjects for which a program is evaluated, divided into blocks.
type Universe interface {
	// Blocks returns the number of blocks.
	Blocks() int
	// Block returns the block with index i. An error ends the evaluation, so this is where to check
	// a deadline.
	Block(i int) (Block, error)
	// Check is called during work that reads no block. An error ends the evaluation.
	Check() error
}

// Block is a sequence of up to BlockSize rows, together with the Source of their data.
type Block struct {
	Source
	Len int
	// Members marks the rows that belong to the universe.
	Members Bits
	// Ticking is true if ticks are likely to outdate the derived column that is being computed from
	// the block. The machine then also caches a summary of the steps before the newest (ticks.go).
	//
	// No tick may change that summary. If the column reads other subjects (Inputs.Subjects), the
	// caller may therefore set Ticking only if their newest reports are at least as recent as those
	// of all rows.
	Ticking bool
	// Sweep computes functions over time for several dates at once (sweep.go). It is nil if they
	// are computed only for the current date.
	Sweep Sweeper
	// Uncached is true if the derived columns that Sweep can compute (Inputs.Slides) are taken
	// directly from it, without the cache of a DerivedSource.
	Uncached bool
}

// Truth holds a condition for each row of a block. A row with neither bit is unknown.
type Truth struct{ True, False Bits }

// Sets holds a set of texts for each row of a block. The sets are built in row order, with Add and
// End.
type Sets struct {
	// texts holds all sets back to back, and ends[i] is the index at which set i ends.
	texts []string
	ends  [BlockSize]int32
	len   int
}

// Reset empties s for another block.
func (s *Sets) Reset() { s.texts, s.len = s.texts[:0], 0 }

// Add adds a text to the set that is being built.
func (s *Sets) Add(text string) { s.texts = append(s.texts, text) }

// End completes the set that is being built, and starts the set of the next row. At most BlockSize
// sets are kept.
func (s *Sets) End() {
	if s.len < BlockSize {
		s.ends[s.len] = int32(len(s.texts))
		s.len++
	}
}

// Of returns the set of row i. The result shares memory with s.
func (s *Sets) Of(i int) []string {
	if i >= s.len {
		return nil
	}
	from := int32(0)
	if i > 0 {
		from = s.ends[i-1]
	}
	return s.texts[from:s.ends[i]]
}
