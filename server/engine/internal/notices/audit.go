package notices

import (
	"fmt"
	"slices"
	"sort"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// BeforeAmong is the scope of the subjects that the option among sees.
const BeforeAmong = expr.WholeUniverse + 1

// Query is what the rules know of a query, besides the point of its reader.
type Query struct {
	Usages []expr.Usage     // how it reads each table, its own table first
	At     protocol.Instant // the date as of which it looks at the past
	Now    int64            // UTC seconds
	Today  int64            // the start of the day of Now, in the zone of its own table
	Listed []string         // the keys of its list of subjects; a panel has a rule of its own

	Tables []int                 // the slots of all tables that it reads, also through formulas and split ratios
	Node   protocol.Staleness    // of this node
	Feeds  []protocol.Feed       // with their times by the clock of Now
	Late   []protocol.TableDelay // the late tables; none for a query at a past date

	Ranking bool // it is a snapshot or a selection
	Grouped bool // it returns groups
	Panel   bool // it is one date of a panel

	// The subjects that the option fresh has seen are given either as a list or by chunk.
	BeforeFresh     []uint32
	RowsBeforeFresh []ChunkRows

	AfterFresh int             // how many of them it has kept
	FirstFresh int64           // the earliest day of a report that it keeps
	Days       [][]pit.Current // of a ranking by day: the candidates of each day; else nil

	Reaches []expr.Reach               // its functions over time; nil if no rule needs them
	Reached *[BeforeAmong + 1][]uint32 // of a panel: the Subjects of all dates from Since on
	Since   protocol.Instant           // of a panel or a ranking by day: its first date
	// FirstDates has the date of each subject's oldest row in a ranking by day. Unlike Since, it
	// does not depend on which other subjects share the shard.
	FirstDates map[uint32]int64

	Memo *Memo // of a panel or a backtest, and nil otherwise

	Sheet  Sheet  // of a saved screen; may be nil
	Chunks Chunks // may be nil
	Cache  Cache
	Cached bool // the query has read cached columns, so Cache.AppendCurrent pays
}

// Cache has what earlier queries have found out about a table.
type Cache interface {
	// NewestDay returns the day of the newest report in the table of a slot.
	NewestDay(slot int) int64
	// AppendCurrent is pit.Table.AppendCurrent, except that a report has only its day and its type.
	AppendCurrent(dst []pit.Current, t *pit.Table, numbers []uint32) []pit.Current
	// KeyHint returns the result of the function KeyHint.
	KeyHint(key string) string
}

// Audit applies the rules to one result at a time. It runs after the query and finds its own
// facts, so it does not matter which of the query's values came from caches.
//
// Call Reset, fill in Subjects, and call Begin, Inspect, FollowUp and Describe. Errors stay in the
// reader.
type Audit struct {
	Query
	// Subjects has this node's subjects by expr.Scope. Each list contains the lists before it.
	Subjects [BeforeAmong + 1][]uint32
	// Rows may have the subjects of a scope instead, by ascending chunk.
	Rows [BeforeAmong + 1][]ChunkRows

	reader   *pit.Reader
	found    []foundReports
	given    []foundReports // of the whole universe; see ExpectReports
	day      []pit.Current  // of a ranking by day: the candidates that are being counted
	findings *findings

	earlierKeys keyFindings // see InspectKeys
}

// foundReports is the current reports of one scope in one table.
type foundReports struct {
	slot, subjects int // scopes are nested, so the number of subjects identifies one
	reports        []pit.Current
}

// Reset releases the previous result, and keeps the memory of its lists.
func (a *Audit) Reset() {
	for scope := range a.Subjects {
		a.Subjects[scope], a.Rows[scope] = a.Subjects[scope][:0], a.Rows[scope][:0]
	}
	a.Query, a.found, a.given = Query{}, a.found[:0], a.given[:0]
	a.reader, a.day, a.findings = nil, nil, nil
}

// Begin sets the query, and a reader that is still at the query's point.
func (a *Audit) Begin(r *pit.Reader, q Query) {
	a.reader, a.Query = r, q
	if q.Memo != nil {
		q.Memo.moveTo(r.Date())
	}
}

// ExpectReports says that AddReports will supply the current reports of a table for all Rows of the
// whole universe.
func (a *Audit) ExpectReports(slot int) {
	a.given = slices.Grow(a.given, 1)[:len(a.given)+1] // with the memory of an earlier result
	g := &a.given[len(a.given)-1]
	g.slot, g.reports = slot, g.reports[:0]
}

// AddReports takes the expected reports of the members of the next chunk.
func (a *Audit) AddReports(b *pit.Block) {
	for i := range a.given {
		a.given[i].reports = b.AppendCurrent(a.given[i].reports, a.given[i].slot)
	}
}

// givenReports returns what AddReports has supplied for a table.
func (a *Audit) givenReports(slot int) (reports []pit.Current, ok bool) {
	for i := range a.given {
		if a.given[i].slot == slot {
			return a.given[i].reports, true
		}
	}
	return nil, false
}

// appendAmong appends the reports of some subjects, from reports that ascend by subject number.
func appendAmong(dst, reports []pit.Current, numbers []uint32) []pit.Current {
	const near = 8 // subjects up to which a scan is faster than a binary search
	at := 0
	for _, n := range numbers {
		if at == len(reports) || n < reports[at].Number || n > reports[at].Number+near {
			at = sort.Search(len(reports), func(i int) bool { return reports[i].Number >= n })
		}
		for at < len(reports) && reports[at].Number < n {
			at++
		}
		if at < len(reports) && reports[at].Number == n {
			dst = append(dst, reports[at])
		}
	}
	return dst
}

// list returns the subjects of a scope.
func (a *Audit) list(scope expr.Scope) []uint32 {
	if len(a.Subjects[scope]) == 0 {
		for _, c := range a.Rows[scope] {
			a.Subjects[scope] = pit.AppendRows(a.Subjects[scope], c.Chunk, c.Rows)
		}
	}
	return a.affordable(a.Subjects[scope])
}

// affordable returns subjects whose reports a rule is about to read. If the query may not read so
// many, it returns none, and the reader has an error.
func (a *Audit) affordable(numbers []uint32) []uint32 {
	if a.Sheet != nil && !a.Sheet.MayRead(len(numbers)) {
		return nil
	}
	return numbers
}

// Current returns the current reports that the subjects of a scope have in a table. In a panel, a
// report of a daily table may be an earlier report of the same type.
func (a *Audit) Current(slot int, scope expr.Scope) []pit.Current {
	if a.day != nil {
		return a.day
	}
	given, isGiven := a.givenReports(slot)
	if isGiven && scope == expr.WholeUniverse {
		return given
	}
	numbers := a.list(scope)
	for i := range a.found {
		if f := &a.found[i]; f.slot == slot && f.subjects == len(numbers) {
			return f.reports
		}
	}
	a.found = slices.Grow(a.found, 1)[:len(a.found)+1] // with the memory of an earlier result
	f := &a.found[len(a.found)-1]
	f.slot, f.subjects = slot, len(numbers)
	if d := a.reader.Table(slot); a.Panel {
		f.reports = a.Memo.appendCurrent(f.reports[:0], d, numbers)
	} else if isGiven && scope < expr.WholeUniverse {
		f.reports = appendAmong(f.reports[:0], given, numbers)
	} else if a.Cached && d.Shown == nil {
		f.reports = a.Cache.AppendCurrent(f.reports[:0], d, numbers)
	} else {
		f.reports = d.AppendCurrent(f.reports[:0], numbers)
	}
	return f.reports
}

// reached returns the subjects for which a function over time of a scope has been evaluated.
func (a *Audit) reached(scope expr.Scope) []uint32 {
	if a.Reached != nil {
		return a.Reached[scope]
	}
	return a.list(scope)
}

// since returns the first date for which a query at many dates has evaluated a subject.
func (a *Audit) since(number uint32) protocol.Instant {
	if date, ok := a.FirstDates[number]; ok {
		return protocol.At(date)
	}
	return a.Since
}

func (a *Audit) daily(slot int) bool {
	return a.reader.Root.Catalog().Table(slot).Cadence == protocol.CadenceDay
}

// inTable names a table other than the query's, after a noun.
func (a *Audit) inTable(slot int) string {
	if slot == a.reader.Own() {
		return ""
	}
	return fmt.Sprintf(" in table %q", a.reader.Root.Catalog().Table(slot).Name)
}
