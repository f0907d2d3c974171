package protocol

import "slices"

// MaxScreenKeys is the greatest number of sort keys of a screen.
const MaxScreenKeys = 16

var screenLayout = layoutOf[Screen]()

// Screen asks which subjects of a universe satisfy a condition at one moment, ranks them, and
// computes columns of them. Its expressions are those of docs/reference/expressions.md. The
// universe is a topic, a list of subjects or a selection; at most one of these is given, and none
// means all subjects.
type Screen struct {
	Table     string         `wire:"table"`                     // name or number; "" = table 1
	Where     string         `wire:"where"`                     // a condition; "" = every subject passes
	Columns   []ScreenColumn `wire:"columns,max=MaxIndicators"` // of the answer
	Sort      []ScreenKey    `wire:"sort,max=MaxScreenKeys"`    // none = by subject, ascending
	Topic     string         `wire:"topic"`
	Subjects  []string       `wire:"subjects,max=maxList"`
	Selection Selection      `wire:"selection"`
	At        Instant        `wire:"at"`       // the newest reports with report_date <= At
	KnownAt   Instant        `wire:"known_at"` // only what had been declared by then (docs/reference/semantics.md, rules 2, 4)
	TopPer    TopPer         `wire:"top_per"`
	Offset    int            `wire:"offset"` // >= 0, or All = 0
	Limit     int            `wire:"limit"`  // 0 = DefaultLimit; at most MaxLimit; All = MaxLimit
	// Today: attributes of subjects, topics and tags are those of today, and not of the day of At.
	Today bool `wire:"universe_at"`

	// Among is a condition that narrows the universe before the other expressions see it; "" =
	// none.
	Among string `wire:"among,feature=options"`
	// Fresh is the maximum age of a subject's current report, such as "200d" or "6m"; "" = any.
	Fresh string `wire:"fresh,feature=options"`
	// ReportTypes chooses the reports of Table as View.ReportTypes does.
	ReportTypes []string `wire:"report_types,max=maxList,feature=options"`
	// Notices requests the notices of the result. Explain ignores it.
	Notices bool `wire:"notices,feature=notices"`
	// Saved names a SavedScreen to run. The request may then override At, KnownAt, Sort, the
	// universe, some of Params, Offset and Limit (0 = as saved; the offset All is the first row),
	// and set Notices, Filters and Select.
	Saved string `wire:"saved,feature=formulas"`
	// Params has a value for each parameter of the expressions, and no other. In a SavedScreen they
	// are the defaults.
	Params Params `wire:"params,feature=params"`
	// Permitted are the tables that the screen of Saved may name; none = all. Nodes and gateways
	// set it for a restricted user, so that it is checked against the definition that runs.
	Permitted []string `wire:"permitted,max=maxList,feature=params"`
	// Only keeps the rows of these subjects; none = all. Unlike Subjects, it applies after the
	// functions of the universe, as Where does. Only a screen at one date may have it.
	Only []string `wire:"only,max=maxList,feature=end_users"`
	// EndUserRows, if positive, marks the request of an end user for the screen of Saved, and is
	// the maximum length of its page. Its Params and Sort are then restricted
	// (docs/reference/end-users.md).
	EndUserRows int `wire:"end_user_rows,feature=end_users"`
	// Filters are further conditions on the screen's columns, all of which must hold. They apply
	// where Only does. A request may add them to a saved screen (docs/reference/filters.md).
	Filters []ScreenFilter `wire:"filters,max=MaxFilters,feature=filters"`
	// Select names the columns to return, in this order; none = all. Resolving a saved screen drops
	// the other columns, unless an expression or a filter uses them.
	Select []string `wire:"select,max=MaxIndicators,feature=filters"`
}

// FeatureOptions is the feature of HELLO of nodes that accept Among, Fresh and ReportTypes of a
// Screen, and back-tests with a negative lag or more than MaxDates dates.
const FeatureOptions = "options"

// Screening is a message with a Screen: Screen itself, Explain and Groups.
type Screening interface {
	Message
	Question() *Screen
}

// Question returns s.
func (s *Screen) Question() *Screen { return s }

// ScreenColumn is a column of a screen.
type ScreenColumn struct {
	As string `wire:"as"` // its name; "" = it is named after Of
	Of string `wire:"of"` // an expression
}

// ScreenKey is what a screen is sorted by.
type ScreenKey struct {
	Of    string `wire:"of"` // an expression: a number, a text or a date
	Order Order  `wire:"order"`
}

// TopPer keeps only the first subjects of each group.
type TopPer struct {
	By    string `wire:"by"`    // tag("industry"), category or status; "" = there are no groups
	Limit int    `wire:"limit"` // subjects of each group; at least 1
}

// NamesTables reports whether an expression of the screen may name another table than Table. It may
// say so of one that is malformed.
func (s *Screen) NamesTables() bool {
	return slices.ContainsFunc(Expressions(s), namesTable)
}

// namesTable reports whether an expression has a dot outside of texts and quoted names which does
// not belong to a number: it stands between a table and its indicator.
func namesTable(text string) bool {
	quote := byte(0) // that ends what is quoted; 0 = nothing is
	for i := range len(text) {
		switch c := text[i]; {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '`':
			quote = c
		case c == '.' && (i+1 == len(text) || text[i+1] < '0' || text[i+1] > '9'):
			return true
		}
	}
	return false
}

// ValueType is what the values of a computed column are.
type ValueType uint8

// The types. ValueDate is a day, counted from 1970-01-01; ValueCondition is 1 for true, 0 for false
// and Missing for unknown.
const (
	ValueNumber ValueType = iota
	ValueText
	ValueDate
	ValueSet // of texts
	ValueCondition
)

// ScreenResult answers a screen, row by row in the order that was asked for.
type ScreenResult struct {
	Applied  uint64
	Total    int            `wire:"total"`    // subjects that satisfy the condition
	Kept     int            `wire:"kept"`     // those of them that TopPer leaves
	Universe int            `wire:"universe"` // subjects that have a report which counts
	Rows     []ScreenRow    `wire:"rows,max=MaxLimit"`
	Columns  []ScreenValues `wire:"columns,max=MaxIndicators"`
	Notices  []Notice       `wire:"notices,max=MaxNotices,feature=notices,requested"` // if requested
	// Unknown is how many subjects of Universe lack the data to decide the condition. It is counted
	// only if notices were requested, and only by nodes with FeatureScreenDetails.
	Unknown int `wire:"unknown,feature=screen_details"`
	// Formats has the display format (ParseFormat) of each column that is an indicator or a
	// formula. It is sent as Unknown is, and is empty if no column has a format.
	Formats []string `wire:"formats,max=MaxIndicators,feature=screen_details"`
}

// FeatureScreenDetails is the feature of HELLO for Unknown and Formats of a ScreenResult.
const FeatureScreenDetails = "screen_details"

// ScreenRow is a subject that a screen answers.
type ScreenRow struct {
	Subject     string `wire:"subject"`
	Name        string `wire:"name"`
	Status      string `wire:"status"`
	ListingDate string `wire:"listing_date"`
	Category    string `wire:"category"`
	Group       string `wire:"group"` // with TopPer
}

// ScreenValues is a column of a screen's answer. One of its lists has a value for each row, by
// Type.
type ScreenValues struct {
	Name    string    `wire:"name"`
	Type    ValueType `wire:"type"`
	Numbers []float64 `wire:"numbers,max=MaxLimit"` // of ValueNumber, ValueDate and ValueCondition; Missing where there is none
	Texts   []string  `wire:"texts,max=MaxLimit"`   // of ValueText; "" where there is none
	Sets    []TextSet `wire:"sets,max=MaxLimit"`    // of ValueSet; empty where there is none
}

// TextSet is a set of texts.
type TextSet struct {
	Texts []string `wire:"texts,max=MaxTags"`
}

// Reset empties the answer and keeps its memory.
func (s *ScreenResult) Reset() {
	clear(s.Rows)
	for i := range s.Columns {
		c := &s.Columns[i]
		clear(c.Texts)
		clear(c.Sets)
		*c = ScreenValues{Numbers: c.Numbers[:0], Texts: c.Texts[:0], Sets: c.Sets[:0]}
	}
	*s = ScreenResult{Rows: s.Rows[:0], Columns: s.Columns[:0]}
}

// AppendTo appends the message.
func (s *Screen) AppendTo(dst []byte) []byte { return screenLayout.appendTo(dst, s) }

// Decode reads the message.
func (s *Screen) Decode(payload []byte) error { return screenLayout.decodeMessage(payload, s) }
