package expr

// BlockSize is how many subjects a block has at most.
const BlockSize = 256

// Place says of which report of each subject a value is asked.
type Place struct {
	Table int // the slot in the Catalog
	// Other says that the row is a subject of the query, and the value comes from its latest
	// visible report in a table that is not the query's, or is named with Within.
	Other bool
	// SameSpan says that the row is a step, whose value is missing unless its report spans the same
	// months as that of step 0.
	SameSpan bool
	// Within is how old the report may be, or in steps the report at which the table was entered;
	// zero = any age.
	Within Span
	// Earlier is how many months before that report the period lies that is asked for. Explanations
	// use it for the inputs of sq and ttm.
	Earlier int
	// Flow is the reading of the indicator at that report.
	Flow Reading
	// Formula says that the column is a formula with functions of the universe. The rows are
	// subjects.
	Formula bool
	// Exists says that only the presence of a position is read, so any number may stand for it. The
	// rows are subjects.
	Exists bool
}

// Report is what functions over periods have to know of a report. The zero value is none.
type Report struct {
	// and the subject's current report has a fiscal period, from which others are counted
	Exists  bool
	Quarter uint8 // of the fiscal year, 1 to 4; 0 in a table of months
	Months  uint8 // that its flows span: 3, 12, ...
}

// GroupKey says what groups a universe.
type GroupKey struct {
	By   Attribute // Category, Status, or Topics for the tags of a kind
	Kind string    // of tag; "" = none
	All  bool      // the whole universe is one group, or those of a grouped question
}

// Source gives the values of the subjects of one block. Every method fills and returns dst, which
// has the length of the block, or returns memory of its own, which nobody changes before the block
// ends. Subjects that the universe does not have may be given any value.
type Source interface {
	Walker
	// Numbers returns the values of an indicator; NaN = missing. Infinities are not allowed.
	Numbers(at Place, column int, dst []float64) []float64
	// Values returns a date as days since 1970-01-01 in UTC, or the year; NaN = missing.
	Values(a Attribute, dst []float64) []float64
	// Texts returns a text; "" = missing.
	Texts(a Attribute, dst []string) []string
	// Sets returns the topics (kind "") or the texts of the tags of a kind.
	Sets(kind string, dst *Sets) *Sets
	// Positions returns a number that identifies a report in the subject's series; NaN = there is
	// none.
	Positions(at Place, dst []float64) []float64
	// Groups returns a number for the group of each subject, negative = none. Numbers begin with 0
	// and mean the same in all blocks.
	Groups(key GroupKey, dst []int32) []int32
}

// Universe is all subjects that an expression is asked of.
type Universe interface {
	// Blocks returns how many blocks there are.
	Blocks() int
	// Block returns a block by its number. An error ends the evaluation; a deadline is looked at
	// here.
	Block(i int) (Block, error)
	// Check is called during work that reads no block. An error ends the evaluation.
	Check() error
}

// Block is up to BlockSize subjects.
type Block struct {
	Source
	Len     int
	Members Bits // those that belong to the universe
	// Ticking says that a derived column is computed from the block, and that ticks are likely to
	// outdate it (ticks.go). No row has a report of a later day than any of its Inputs.Subjects
	// has, so the ticks of these do not change a summary either.
	Ticking bool
	Sweep   Sweeper // nil = functions over time are computed for this date alone
	// Uncached says that the sliding columns of Sweep bypass the cache of a DerivedSource.
	Uncached bool
}

// Truth is a condition of each subject of a block: true, false, or neither where it is unknown.
type Truth struct{ True, False Bits }

// Sets is a set of texts for each subject of a block, one behind the other.
type Sets struct {
	texts []string
	ends  [BlockSize]int32
	len   int
}

// Reset empties s for another block.
func (s *Sets) Reset() { s.texts, s.len = s.texts[:0], 0 }

// Add adds a text to the set of the next subject.
func (s *Sets) Add(text string) { s.texts = append(s.texts, text) }

// End ends the set of the next subject. At most BlockSize sets are kept.
func (s *Sets) End() {
	if s.len < BlockSize {
		s.ends[s.len] = int32(len(s.texts))
		s.len++
	}
}

// Of returns the set of a subject, which is borrowed.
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
