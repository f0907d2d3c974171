package delays

import (
	"cmp"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/internal/query/savedscreen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Board judges requests without executing them, so it serves a gateway and a cached response too.
// It knows stopped feeds and late data; whether a node is behind is up to its caller. It is
// immutable.
type Board struct {
	tables   []*protocol.Table
	verdicts map[string]protocol.Staleness // of the delayed tables, by name
	subjects protocol.Staleness            // of the feeds of subjects, which count for every request
	now      int64
	err      error
}

// Unknown returns the board of a node or gateway that has no verdicts yet, and rejects reads with
// err.
func Unknown(err error) *Board { return &Board{err: err} }

// ErrorOf returns the error of Unknown, or nil. A request that is judged before it is executed must
// fail with it, since the backend may become ready in between.
func ErrorOf(b *Board) error { return b.err }

// NewBoard returns the board of a catalog and a list of feeds, or nil if nothing is delayed.
func NewBoard(tables []*protocol.Table, l *protocol.FeedList) *Board {
	b := &Board{tables: tables, verdicts: map[string]protocol.Staleness{}, now: l.Now}
	for _, d := range l.Delays {
		if d.Stale.Code == protocol.NoticeNodeBehind {
			return nil // such a node cannot judge the rest
		}
		if d.Stale.IsStale() {
			b.verdicts[d.Table] = d.Stale
		}
	}
	if b.subjects = feedstate.Staleness(l.Feeds, []string{""}, l.Now); len(b.verdicts) == 0 && !b.subjects.IsStale() {
		return nil
	}
	return b
}

// Judge returns the verdict on a read, whose message must not be shown to its user. request may be
// nil, or of no table.
func (b *Board) Judge(request protocol.Message) protocol.Staleness {
	request = b.resolved(request)
	ref, ok := tableOf(request)
	own := tableref.Find(b.tables, cmp.Or(ref, "1"))
	if !ok || own == nil {
		return b.subjects
	}
	w := walk{board: b, horizon: Horizon(request), today: b.today(own), verdict: b.subjects}
	w.table(own)
	for _, name := range namedColumns(request) {
		if IsAdjusted(request) {
			w.operand(own, name)
		} else {
			w.column(own, name)
		}
	}
	for _, text := range protocol.Expressions(request) {
		w.expression(own, text)
	}
	if q, ok := request.(*protocol.Returns); ok {
		if table, name, qualified := strings.Cut(q.Price, "."); qualified {
			w.operand(tableref.Find(b.tables, table), name)
		} else {
			w.operand(own, q.Price)
		}
	}
	return w.verdict
}

// today implements savedscreen.Today.
func (b *Board) today(t *protocol.Table) int64 {
	zone, _ := marketzone.Load(t.MarketZone) // without its data, the days are those of UTC
	return zone.Day(b.now)
}

// resolved fills in the saved screen that a request still names.
func (b *Board) resolved(request protocol.Message) protocol.Message {
	var q protocol.Backtest
	switch m := request.(type) {
	case *protocol.Screen:
		q.Screen = *m
	case *protocol.Backtest:
		q = *m
	}
	if q.Saved == "" || savedscreen.ResolveBacktest(&q, b.tables, b.today) != nil {
		return request
	}
	return &q
}

func tableOf(request protocol.Message) (ref string, ok bool) {
	switch q := request.(type) {
	case *protocol.Get:
		return q.Table, true
	case *protocol.Search:
		return q.Table, true
	case protocol.Screening:
		return q.Question().Table, true
	case protocol.Query:
		return q.Asked().Table, true
	}
	return "", false
}

// namedColumns returns the ids and the sort field of a query that is not a screen.
func namedColumns(request protocol.Message) (names []string) {
	switch q := request.(type) {
	case *protocol.Snapshot:
		names = []string{q.Field}
	case *protocol.SelectSnapshot:
		names = []string{q.Field}
	case *protocol.SelectPeriod:
		names = []string{q.Field}
	}
	if q, ok := request.(protocol.Query); ok && q.Asked() != nil {
		names = append(names, q.Asked().IDs...)
	}
	return names
}

// walk collects the verdicts on the tables that a request reads.
type walk struct {
	board   *Board
	horizon protocol.Instant
	today   int64 // of the request's own table
	visited map[*protocol.Formula]bool
	verdict protocol.Staleness
}

func (w *walk) table(t *protocol.Table) {
	if s := w.board.verdicts[t.Name]; s.Code != protocol.NoticeDataLate || !IsPast(w.horizon, w.today, t, w.board.now) {
		w.verdict = graver(w.verdict, s)
	}
}

// column visits a column that a request names. Rankings and series return stored values as they
// are, so only a formula leads to other tables. t may be nil.
func (w *walk) column(t *protocol.Table, name string) {
	if t == nil {
		return
	}
	w.table(t)
	if f := t.Formula(name); f != nil && !w.visited[f] {
		if w.visited == nil {
			w.visited = map[*protocol.Formula]bool{}
		}
		w.visited[f] = true
		w.expression(t, f.Expression)
	}
}

// operand visits a name whose values are adjusted for splits, as in an expression.
func (w *walk) operand(t *protocol.Table, name string) {
	if w.column(t, name); t == nil || t.Splits == "" {
		return
	}
	for i := range t.Indicators {
		if in := &t.Indicators[i]; (in.PerShare || in.Shares) && (in.ID == name || in.Code == name) {
			w.column(tableref.Ratios(w.board.tables, t.Splits))
		}
	}
}

// expression visits the names in an expression of a table, up to a syntax error.
func (w *walk) expression(own *protocol.Table, text string) {
	var token lex.Token
	name, table := "", own // the name before the token, and the table that qualifies it
	for l := lex.New(text); l.Next(&token) == nil; {
		switch {
		case name == "":
		case token.Is("."):
			table = tableref.Find(w.board.tables, name)
		case token.Is("("): // a function
			table = own
		default:
			w.operand(table, name)
			table = own
		}
		switch name = ""; token.Kind {
		case lex.End:
			return
		case lex.Name, lex.Quoted:
			name = token.Text
		}
	}
}
