package protocol

import "unsafe"

// maxList is how many elements a list of strings in a query may have: more than fit a request of
// the default size.
const maxList = 1 << 18

// Query is a read that a Result answers. Each operation of KindQuery has one.
type Query interface {
	Fetchable
	// Op returns the operation that asks it.
	Op() Op
	// Asked returns which reports it looks at and which values it wants, or nil where the answer
	// has all of them. It is the query's.
	Asked() *View
	// Scope returns the subjects that the query asks about: a topic, or else keys, or else those of
	// View.Numbers; none of these means all subjects. An answer with DependsOnScope depends on them
	// and on the catalog, and RouteRing follows the first one.
	Scope() (topic string, subjects []string)
}

// Condition returns the condition of a ranking, in the language of docs/reference/expressions.md:
// it keeps the subjects whose newest report that counts satisfies it. "" = there is none.
func Condition(q Query) string {
	switch q := q.(type) {
	case *Snapshot:
		return q.Where
	case *SelectSnapshot:
		return q.Where
	case *SelectPeriod:
		return q.Where
	}
	return ""
}

// NamesTables reports whether the condition of a query may name another table than the query's.
func NamesTables(q Query) bool { return namesTable(Condition(q)) }

// Order is the direction of a ranking. The zero value is descending.
type Order int8

// The two orders (docs/internals/spec/semantics.md, rule 11).
const (
	Descending Order = iota
	Ascending
)

// Limits of queries (docs/internals/spec/semantics.md, rules 11, 18, 21).
const (
	DefaultLimit       = 10     // rows of a ranking
	MaxLimit           = 10_000 // rows of a ranking
	DefaultRecentLimit = 8      // reports per subject of a recent query
	MaxRecentLimit     = 1_000  // reports per subject of a recent query
	DefaultSearchLimit = 100    // subjects of a search or of a listing
)

// All is the limit that asks for all rows, and the offset that skips none. A request for all rows
// fails if its result has more than MaxLimit (docs/internals/spec/semantics.md, rule 11).
const All = -1

// PageLimit returns how many a limit lets through: usual for 0, most for All, itself otherwise.
func PageLimit(limit, usual, most int) int {
	switch limit {
	case 0:
		return usual
	case All:
		return most
	}
	return limit
}

// With is a bit set of what a result carries besides subject keys and values.
type With uint8

const (
	// WithSubjects adds name, status, listing date and category of each subject.
	WithSubjects With = 1 << iota
	// WithReports adds report date, declare date, report type, period and year of each row.
	// Period and recent answers always carry them.
	WithReports
	// WithSuperseded keeps in a period or recent query the declarations that a later one of the
	// same report date and type supersedes: exports and audits see every row. A recent query counts
	// each of them for its limit. Other queries ignore it.
	WithSuperseded
	// WithIDs is set in answers that name their columns themselves: those of Get and Search.
	// Queries do not ask for it.
	WithIDs
	// WithMore asks whether rows follow behind the page of a ranking; the answer has it where they
	// do, of a SelectPeriod in one day at least. Other queries ignore it.
	WithMore
	// WithNumbers asks for the numbers of the subjects that the query lists by key: Result.Numbers.
	// Other queries ignore it, and so does PREPARE.
	WithNumbers
)

// AskWith is all that a query may ask for; other bits are bad requests.
const AskWith = WithSubjects | WithReports | WithSuperseded | WithMore | WithNumbers

// NoSubject is a key that no subject has. On the wire an empty list counts as absent, so clients
// and HTTP servers send a list of this key in its place. Applications do not need it.
const NoSubject = ""

// View is what every query says about the reports it looks at and the values it wants.
type View struct {
	Table       string   `wire:"table"`                    // name or number; "" = table 1
	IDs         []string `wire:"ids,max=maxList"`          // indicator ids or codes, or fields that RowField knows; at least one. Repetitions count once (docs/internals/spec/semantics.md, rule 7)
	ReportTypes []string `wire:"report_types,max=maxList"` // only these; nil = the default types
	KnownAt     Instant  `wire:"known_at"`                 // only what had been declared by then (docs/internals/spec/semantics.md, rules 2, 4)
	With        With     `wire:"with"`
	Numbers     Numbers  `wire:"numbers"` // in place of the query's Subjects
}

// Ranking is how rows are sorted and paged (docs/internals/spec/semantics.md, rules 11 to 13).
type Ranking struct {
	Field  string `wire:"field"` // indicator id or code, or a field that IsSortField knows; "" = docs/internals/spec/semantics.md, rule 12
	Order  Order  `wire:"order"`
	Offset int    `wire:"offset"` // >= 0, or All = 0
	Limit  int    `wire:"limit"`  // at most MaxLimit, or All; 0 = all named subjects, or else DefaultLimit
}

// Snapshot asks for one report per subject, the newest that passes, sorted and paged (scenarios 3
// and 4). Exactly one of Subjects and Topic is given.
type Snapshot struct {
	View      `wire:"view,always"`
	Ranking   `wire:"ranking"`
	Subjects  []string `wire:"subjects,max=maxList"`
	Topic     string   `wire:"topic"`
	Timestamp Instant  `wire:"timestamp"`               // newest report with report_date <= Timestamp
	Range     Range    `wire:"range"`                   // report_date within
	Where     string   `wire:"where"`                   // see Condition
	Notices   bool     `wire:"notices,feature=notices"` // requests the notices of the result
	// Fresh applies to a topic. With a client, the ranking leaves out overdue and delisted subjects
	// unless Fresh is FreshNone. A node leaves them out only for FreshCurrent; see SpellFresh.
	Fresh string `wire:"fresh,feature=release_0_8"`
}

// Op returns OpSnapshot.
func (s *Snapshot) Op() Op { return OpSnapshot }

// Asked returns the query's View.
func (s *Snapshot) Asked() *View { return &s.View }

// Scope returns the topic or the subjects.
func (s *Snapshot) Scope() (topic string, subjects []string) { return s.Topic, s.Subjects }

// Period asks for all reports of the subjects within Range, one group per subject that has any, in
// the order of the request, newest first (scenario 1).
type Period struct {
	View     `wire:"view,always"`
	Subjects []string `wire:"subjects,max=maxList"`
	Range    Range    `wire:"range"`
	// OmitInherited makes per-share values and share counts missing in the declarations that
	// inherit them, so that each appears under the date from which it is adjusted for splits
	// (docs/internals/spec/semantics.md, rule 29).
	OmitInherited bool `wire:"omit_inherited,feature=omit_inherited"`
	// Adjusted gives stored values and formulas in the shares of the query's last day, so that a
	// split is no jump.
	Adjusted bool `wire:"adjusted,feature=adjusted"`
	// AsFiled is OmitInherited for all indicators, so that writing the rows reproduces the table.
	AsFiled bool `wire:"as_filed,feature=as_filed"`
}

// FeatureAsFiled is the feature of HELLO for Period.AsFiled.
const FeatureAsFiled = "as_filed"

// FeatureOmitInherited is the feature of HELLO for Period.OmitInherited.
const FeatureOmitInherited = "omit_inherited"

// FeatureAdjusted is the feature of HELLO for Adjusted of Period and Recent.
const FeatureAdjusted = "adjusted"

// Op returns OpPeriod.
func (p *Period) Op() Op { return OpPeriod }

// Asked returns the query's View.
func (p *Period) Asked() *View { return &p.View }

// Scope returns the subjects.
func (p *Period) Scope() (topic string, subjects []string) { return "", p.Subjects }

// Recent asks for the newest reports of each subject (scenario 2), grouped like Period.
type Recent struct {
	View     `wire:"view,always"`
	Subjects []string `wire:"subjects,max=maxList"`
	Periods  []int64  `wire:"periods,max=maxList"` // period ends: any second of their UTC day. When given, exactly those that exist, and Limit is ignored
	Limit    int      `wire:"limit"`               // of rows of a subject; 0 = DefaultRecentLimit; at most MaxRecentLimit, or All
	// Adjusted is as in Period.
	Adjusted bool `wire:"adjusted,feature=adjusted"`
}

// Op returns OpRecent.
func (r *Recent) Op() Op { return OpRecent }

// Asked returns the query's View.
func (r *Recent) Asked() *View { return &r.View }

// Scope returns the subjects.
func (r *Recent) Scope() (topic string, subjects []string) { return "", r.Subjects }

// Selection picks subjects by criterion (docs/internals/spec/semantics.md, rule 19): those of Topic
// that carry a tag of Kind whose text contains Keyword, and that are Subject when it is given.
type Selection struct {
	Kind    string `wire:"kind"`  // required
	Topic   string `wire:"topic"` // required
	Subject string `wire:"subject"`
	Keyword string `wire:"keyword"` // "" = any text
	Match   Match  `wire:"match"`
}

// Match is how a keyword is looked for in the texts of tags.
type Match uint8

// The ways.
const (
	MatchContains Match = iota // the text contains the keyword
	MatchExact                 // the text is the keyword
)

// SelectSnapshot is a Snapshot over the subjects of a Selection.
type SelectSnapshot struct {
	Selection `wire:"selection,always"`
	View      `wire:"view,always"`
	Ranking   `wire:"ranking"`
	Timestamp Instant `wire:"timestamp"`
	Range     Range   `wire:"range"`
	Where     string  `wire:"where"`                   // see Condition
	Notices   bool    `wire:"notices,feature=notices"` // requests the notices of the result
	// Fresh is as in Snapshot. It has no effect if the selection names a subject.
	Fresh string `wire:"fresh,feature=release_0_8"`
}

// Op returns OpSelectSnapshot.
func (s *SelectSnapshot) Op() Op { return OpSelectSnapshot }

// Asked returns the query's View.
func (s *SelectSnapshot) Asked() *View { return &s.View }

// Scope returns the selection's topic.
func (s *SelectSnapshot) Scope() (topic string, subjects []string) { return s.Selection.Topic, nil }

// SelectPeriod asks for the reports within Range of the selected subjects, one group per UTC day,
// days descending; within a day one row per subject, ranked and then paged
// (docs/internals/spec/semantics.md, rule 19).
type SelectPeriod struct {
	Selection `wire:"selection,always"`
	View      `wire:"view,always"`
	Ranking   `wire:"ranking"`
	Range     Range  `wire:"range"`
	Where     string `wire:"where"`                   // see Condition
	Notices   bool   `wire:"notices,feature=notices"` // requests the notices of the result
}

// Op returns OpSelectPeriod.
func (s *SelectPeriod) Op() Op { return OpSelectPeriod }

// Asked returns the query's View.
func (s *SelectPeriod) Asked() *View { return &s.View }

// Scope returns the selection's topic.
func (s *SelectPeriod) Scope() (topic string, subjects []string) { return s.Selection.Topic, nil }

// Get asks for all reports of one subject in a table, in full table width: of each report_date the
// newest declaration (docs/internals/spec/semantics.md, rule 20). A subject without reports is
// ErrNotFound.
type Get struct {
	Table   string `wire:"table"`
	Subject string `wire:"subject"`
}

var getLayout = layoutOf[Get]()

// AppendTo appends the message.
func (g *Get) AppendTo(dst []byte) []byte { return getLayout.appendTo(dst, g) }

// Decode reads the message.
func (g *Get) Decode(payload []byte) error { return getLayout.decodeMessage(payload, g) }

// Op returns OpGet.
func (g *Get) Op() Op { return OpGet }

// Asked returns nil.
func (g *Get) Asked() *View { return nil }

// Scope returns the subject, without allocating.
func (g *Get) Scope() (topic string, subjects []string) { return "", unsafe.Slice(&g.Subject, 1) }

// Search asks for rows of several subjects in key order, cut to Range
// (docs/internals/spec/semantics.md, rule 21).
type Search struct {
	Table    string   `wire:"table"`
	Subjects []string `wire:"subjects,max=maxList"` // nil = all
	Range    Range    `wire:"range"`
	Offset   int      `wire:"offset"`
	Limit    int      `wire:"limit"` // subjects; at most MaxLimit, or All; 0 = all named subjects, or else DefaultSearchLimit
}

var searchLayout = layoutOf[Search]()

// AppendTo appends the message.
func (s *Search) AppendTo(dst []byte) []byte { return searchLayout.appendTo(dst, s) }

// Decode reads the message.
func (s *Search) Decode(payload []byte) error { return searchLayout.decodeMessage(payload, s) }

// Op returns OpSearch.
func (s *Search) Op() Op { return OpSearch }

// Asked returns nil.
func (s *Search) Asked() *View { return nil }

// Scope returns the subjects.
func (s *Search) Scope() (topic string, subjects []string) { return "", s.Subjects }

// ListSubjects asks for subjects with their attributes, in key order unless it has a Query.
type ListSubjects struct {
	Topic string `wire:"topic"`            // only of this topic; "" = all. An unknown topic is ErrNotFound
	Tags  []Tag  `wire:"tags,max=MaxTags"` // only subjects that carry all of these; an empty Text matches any text of the kind
	After string `wire:"after"`            // only keys greater than this
	Limit int    `wire:"limit"`            // 0 = DefaultSearchLimit; at most MaxLimit, or All
	// At is the moment whose attributes, topics and tags count; not given = now.
	At Instant `wire:"at"`
	// History asks for the versions of the subjects that have dated ones.
	History bool `wire:"history"`
	// Numbered asks for the numbers of the subjects.
	Numbered bool `wire:"numbered"`
	// MinReports keeps only subjects with at least so many reports in Table, superseded ones
	// included; 0 = all. Table is a name or number; "" = table 1.
	MinReports int    `wire:"min_reports,feature=counts"`
	Table      string `wire:"table,feature=counts"`
	// Query keeps only subjects whose key, name, aliases or pinyin initials match this text, and
	// orders them by how well they do (docs/internals/spec/semantics.md, rule 36). It has at most
	// MaxKeyLen bytes, and excludes After.
	Query string `wire:"q,feature=search"`
	// Permitted keeps only the subjects that have a report in one of these tables; empty = all.
	// Nodes and gateways set it for a restricted user. It is ignored if MinReports is positive.
	Permitted []string `wire:"permitted,max=maxList,feature=grants"`
}

// FeatureSearch is the feature of HELLO of nodes that accept ListSubjects.Query.
const FeatureSearch = "search"

// FeatureCounts is the feature of HELLO of nodes that accept ListSubjects.MinReports.
const FeatureCounts = "counts"

var listSubjectsLayout = layoutOf[ListSubjects]()

// AppendTo appends the message.
func (l *ListSubjects) AppendTo(dst []byte) []byte { return listSubjectsLayout.appendTo(dst, l) }

// Decode reads the message.
func (l *ListSubjects) Decode(payload []byte) error {
	return listSubjectsLayout.decodeMessage(payload, l)
}
