package protocol

import "slices"

// MaxScreenKeys is the maximum number of sort keys of a screen.
const MaxScreenKeys = 16

var screenLayout = layoutOf[Screen]()

// Screen selects the subjects of a universe that satisfy a condition at one moment, ranks them, and
// computes columns for them. docs/reference/expressions.md describes its expressions.
//
// The universe is given by at most one of Topic, Subjects and Selection. By default it is all
// subjects.
type Screen struct {
	// Table is the name or the number of a table. The default is table 1.
	Table string `wire:"table"`
	// Where is the condition. If it is empty, every subject passes.
	Where string `wire:"where"`
	// Columns lists the columns of the response.
	Columns []ScreenColumn `wire:"columns,max=MaxIndicators"`
	// Sort lists the sort keys. The default order is by subject, ascending.
	Sort      []ScreenKey `wire:"sort,max=MaxScreenKeys"`
	Topic     string      `wire:"topic"`
	Subjects  []string    `wire:"subjects,max=maxList"`
	Selection Selection   `wire:"selection"`
	// At makes the screen read the newest reports with report_date <= At.
	At Instant `wire:"at"`
	// KnownAt hides what was declared after this time. The default is At, and MaxTime sees all
	// declarations (docs/reference/as-of.md).
	KnownAt Instant `wire:"known_at"`
	TopPer  TopPer  `wire:"top_per"`
	// Offset is the number of rows to skip. It must not be negative, except that All means 0.
	Offset int `wire:"offset"`
	// Limit is the maximum number of rows, at most MaxLimit, or All. 0 means all rows if Subjects
	// or Only names subjects, and otherwise DefaultLimit.
	Limit int `wire:"limit"`
	// Today makes the screen use today's attributes, topics and tags of subjects, instead of those
	// on the day of At.
	Today bool `wire:"universe_at"`

	// Among is an optional condition that narrows the universe before the other expressions are
	// evaluated.
	Among string `wire:"among,feature=options"`
	// Fresh is the maximum age of a subject's current report, such as "200d" or "6m". If it is
	// empty, overdue subjects leave the universe. FreshNone accepts any age and any status.
	Fresh string `wire:"fresh,feature=options"`
	// ReportTypes chooses the reports of Table as View.ReportTypes does.
	ReportTypes []string `wire:"report_types,max=maxList,feature=options"`
	// Notices requests the notices of the result. Explain ignores it.
	Notices bool `wire:"notices,feature=notices"`
	// Saved names a SavedScreen to run. The request may then override At, KnownAt, Sort, the
	// universe, individual Params, Offset and Limit. It may also set Notices, Filters, Select,
	// Only, Permitted and EndUserRows, and Table if that names the saved screen's table. Any other
	// field is rejected.
	//
	// An Offset or Limit of 0 keeps the saved value, so use the offset All to begin at the first
	// row.
	Saved string `wire:"saved,feature=formulas"`
	// Params must have a value for each parameter of the expressions, and no other values. In a
	// SavedScreen, these values are the defaults.
	Params Params `wire:"params,feature=params"`
	// Permitted lists the tables that the saved screen may refer to. An empty list permits all
	// tables. Nodes and gateways set it for a restricted user, so that the permission is checked
	// against the definition that actually runs.
	Permitted []string `wire:"permitted,max=maxList,feature=params"`
	// Only, if it is not nil, keeps only the rows of these subjects. Unlike Subjects, it applies
	// after the functions of the universe, as Where does. It is allowed only in a screen at one
	// date.
	Only []string `wire:"only,max=maxList,feature=end_users"`
	// EndUserRows, if it is positive, marks the request as an end user's request for a saved
	// screen, and is the maximum number of rows in its page. Params and Sort are then restricted
	// (docs/reference/end-users.md).
	EndUserRows int `wire:"end_user_rows,feature=end_users"`
	// Filters are further conditions on the screen's columns, all of which must hold. Like Only,
	// they apply after the functions of the universe. A request may add them to a saved screen
	// (docs/reference/end-users.md#filters).
	Filters []ScreenFilter `wire:"filters,max=MaxFilters,feature=filters"`
	// Select names the columns to return, in this order. An empty list returns all columns.
	// Resolving a saved screen drops the other columns, unless an expression or a filter uses them.
	Select []string `wire:"select,max=MaxIndicators,feature=filters"`
	// TopPerFirst makes TopPer choose its rows before Only and Filters apply, and without the first
	// TopPerSkips sort keys. Resolving an end user's request sets both fields. They are allowed
	// only in a screen at one date that is not prepared.
	TopPerFirst bool `wire:"top_per_first,feature=grants"`
	TopPerSkips int  `wire:"top_per_skips,feature=grants"`
}

// FreshNone is the value of the field Fresh of a screen, a ranking or a formula that keeps overdue
// and delisted subjects in the universe.
const FreshNone = "none"

// FeatureOptions is the HELLO feature of nodes that accept Screen.Among, Screen.Fresh and
// Screen.ReportTypes, and backtests with a negative lag or more than 1,000 dates.
const FeatureOptions = "options"

// Screening is a message that is a Screen or embeds a Screen, such as Explain or Groups.
type Screening interface {
	Message
	Question() *Screen
}

// Question returns s. Through embedding, it returns the screen of any Screening.
func (s *Screen) Question() *Screen { return s }

// Knowledge returns the latest declare date that the screen sees. It is not given if the screen
// sees all declarations.
func (s *Screen) Knowledge() Instant {
	switch {
	case !s.KnownAt.Given:
		return s.At
	case s.KnownAt.Seconds == MaxTime:
		return Instant{}
	}
	return s.KnownAt
}

// ScreenColumn is a column of a screen.
type ScreenColumn struct {
	// As is the name of the column. If it is empty, the column is named after Of.
	As string `wire:"as"`
	// Of is the expression that computes the column.
	Of string `wire:"of"`
}

// ScreenKey is a sort key of a screen.
type ScreenKey struct {
	// Of is an expression whose value is a number, a text or a date.
	Of    string `wire:"of"`
	Order Order  `wire:"order"`
}

// TopPer keeps only the first subjects of each group.
type TopPer struct {
	// By is the grouping: a tag such as tag("industry"), category or status. If it is empty, TopPer
	// has no effect.
	By string `wire:"by"`
	// Limit is the number of subjects to keep in each group. It must be at least 1.
	Limit int `wire:"limit"`
}

// NamesTables reports whether an expression of the screen may refer to a table other than Table. It
// may return true for a malformed expression that does not.
func (s *Screen) NamesTables() bool {
	return slices.ContainsFunc(Expressions(s), namesTable)
}

// namesTable reports whether an expression has a dot that may separate a table from its indicator.
// It ignores dots in texts and quoted names, and dots that are followed by a digit.
func namesTable(text string) bool {
	// quote is the character that ends the current text or quoted name, or 0 outside of quotes.
	quote := byte(0)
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

// ValueType is the type of the values in a computed column.
type ValueType uint8

// These are the types of values.
const (
	ValueNumber ValueType = iota
	ValueText
	// ValueDate is a day, counted from 1970-01-01.
	ValueDate
	// ValueSet is a set of texts.
	ValueSet
	// ValueCondition is 1 for true, 0 for false, and Missing for unknown.
	ValueCondition
)

// ScreenResult is the response to a Screen. Its rows are in the requested order.
type ScreenResult struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	// Total is the number of subjects that satisfy the condition.
	Total int `wire:"total"`
	// Kept is the number of these subjects that remain after TopPer.
	Kept int `wire:"kept"`
	// Universe is the number of subjects that have a report which the screen sees.
	Universe int            `wire:"universe"`
	Rows     []ScreenRow    `wire:"rows,max=MaxLimit"`
	Columns  []ScreenValues `wire:"columns,max=MaxIndicators"`
	// Notices is set only if the request asks for notices.
	Notices []Notice `wire:"notices,max=MaxNotices,feature=notices,requested"`
	// Unknown is the number of subjects in Universe that lack the data to decide the condition. It
	// is set only if the request asks for notices and the node has FeatureScreenDetails.
	Unknown int `wire:"unknown,feature=screen_details"`
	// Formats holds the display format (see ParseFormat) of each column that is an indicator or a
	// formula. It is set under the same conditions as Unknown, and is empty if no column has a
	// format.
	Formats []string `wire:"formats,max=MaxIndicators,feature=screen_details"`
	// Renamed has the former keys by which the request has listed the subjects of some rows, in
	// byte order. It may be kept.
	Renamed []Renamed `wire:"renamed,max=maxList,feature=former_keys"`
	// LeftOut is the number of subjects that have a report which the screen sees, but are not in
	// Universe because they are overdue or delisted.
	LeftOut int `wire:"left_out,feature=release_0_8"`
}

// FeatureScreenDetails is the HELLO feature for ScreenResult.Unknown and ScreenResult.Formats.
const FeatureScreenDetails = "screen_details"

// ScreenRow describes the subject of one row of a ScreenResult.
type ScreenRow struct {
	Subject     string `wire:"subject"`
	Name        string `wire:"name"`
	Status      string `wire:"status"`
	ListingDate string `wire:"listing_date"`
	Category    string `wire:"category"`
	// Group is the subject's group. It is set only if the screen has TopPer.
	Group string `wire:"group"`
}

// ScreenValues is a column of a ScreenResult. Type determines which of its lists holds the value of
// each row.
type ScreenValues struct {
	Name string    `wire:"name"`
	Type ValueType `wire:"type"`
	// Numbers is used for ValueNumber, ValueDate and ValueCondition. A row without a value has
	// Missing.
	Numbers []float64 `wire:"numbers,max=MaxLimit"`
	// Texts is used for ValueText. A row without a value has the empty string.
	Texts []string `wire:"texts,max=MaxLimit"`
	// Sets is used for ValueSet. A row without a value has an empty set.
	Sets []TextSet `wire:"sets,max=MaxLimit"`
}

// TextSet is a set of texts.
type TextSet struct {
	Texts []string `wire:"texts,max=MaxTags"`
}

// Reset empties the result and keeps its memory.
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
