package decode

import (
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The fields of POST /api/v2/screen. Others are errors: without a misspelled condition a screen
// would find more than was meant.
var (
	screenFields = map[string]func(*protocol.Screen, *reader){
		"universe": func(q *protocol.Screen, r *reader) { readObject(r, q, universeFields) },
		"at":       func(q *protocol.Screen, r *reader) { q.At = r.asOf(r.asAt(r.time(times.Span.Upper))) },
		"universe_at": func(q *protocol.Screen, r *reader) {
			if at := r.OptionalText(); at != "" && at != "now" {
				r.Fail(`found %.40q, expected "now"; omit it to use the universe as of the screen's date`, at)
			} else {
				q.Today = at != ""
			}
		},
		"table": func(q *protocol.Screen, r *reader) { q.Table = r.name() },
		"where": func(q *protocol.Screen, r *reader) { q.Where = r.OptionalText() },
		"saved": func(q *protocol.Screen, r *reader) { q.Saved = r.OptionalText() },
		"notices": func(q *protocol.Screen, r *reader) {
			if q.Notices = r.Notices; !r.Null() {
				q.Notices = r.OptionalBool()
			}
		},
		"columns": func(q *protocol.Screen, r *reader) {
			readItems(r, protocol.MaxIndicators, func() { q.Columns = append(q.Columns, readColumn(r)) })
		},
		"sort": func(q *protocol.Screen, r *reader) {
			readItems(r, protocol.MaxScreenKeys, func() { q.Sort = append(q.Sort, readSortKey(r)) })
		},
		"top_per": func(q *protocol.Screen, r *reader) { readObject(r, &q.TopPer, topPerFields) },
		"offset":  func(q *protocol.Screen, r *reader) { q.Offset = int(r.OptionalInt()) },
		"limit":   func(q *protocol.Screen, r *reader) { q.Limit = int(r.OptionalInt()) },
	}
	universeFields = map[string]func(*protocol.Screen, *reader){
		"topic": func(q *protocol.Screen, r *reader) { q.Topic = r.Text() },
		"subjects": func(q *protocol.Screen, r *reader) {
			if q.Subjects = r.subjects(nil); len(q.Subjects) == 0 {
				r.Fail("at least one subject is required; omit the universe to screen all subjects")
			}
		},
		"selection": func(q *protocol.Screen, r *reader) { readObject(r, &q.Selection, selectionFields) },
	}
	selectionFields = map[string]func(*protocol.Selection, *reader){
		"id":      func(s *protocol.Selection, r *reader) { s.Kind = r.Text() },
		"topic":   func(s *protocol.Selection, r *reader) { s.Topic = r.Text() },
		"subject": func(s *protocol.Selection, r *reader) { s.Subject = r.OptionalText() },
		"keyword": func(s *protocol.Selection, r *reader) { s.Keyword = r.OptionalText() },
		"match":   func(s *protocol.Selection, r *reader) { s.Match = readMatch(r) },
	}
	topPerFields = map[string]func(*protocol.TopPer, *reader){
		"by":    func(t *protocol.TopPer, r *reader) { t.By = r.Text() },
		"limit": func(t *protocol.TopPer, r *reader) { t.Limit = int(r.Int()) },
	}
	columnFields = map[string]func(*protocol.ScreenColumn, *reader){
		"as": func(c *protocol.ScreenColumn, r *reader) { c.As = r.Text() },
		"of": func(c *protocol.ScreenColumn, r *reader) { c.Of = r.Text() },
	}
	sortKeyFields = map[string]func(*protocol.ScreenKey, *reader){
		"of":    func(k *protocol.ScreenKey, r *reader) { k.Of = r.Text() },
		"order": func(k *protocol.ScreenKey, r *reader) { k.Order = readOrder(r) },
	}
)

// readItems reads a list, or null as an empty one.
func readItems(r *reader, most int, read func()) {
	if r.Null() || !r.Open('[', "a list") {
		return
	}
	items, field := 0, r.Field
	for first := true; r.Next(']', &first); items++ {
		if r.Field = field; items == most { // The previous item may have named its position.
			r.Fail("a list of more than %d items", most)
		}
		read()
	}
}

// readColumn reads a column: a name or an expression, or an object with an expression and its name.
func readColumn(r *reader) (c protocol.ScreenColumn) {
	if r.Peek() == '"' {
		c.Of = r.Text()
		return c
	}
	readObject(r, &c, columnFields)
	if c.As == "" || c.Of == "" {
		r.Fail(`a column is a name, or an object such as {"as": "margin", "of": "net_profit / revenue"}`)
	}
	return c
}

func readSortKey(r *reader) (k protocol.ScreenKey) {
	if readObject(r, &k, sortKeyFields); k.Of == "" {
		r.Fail(`a sort key is an object such as {"of": "margin", "order": "desc"}`)
	}
	return k
}

// bodyOfScreen is the body of POST /api/v2/screen, explain, groups or backtest. The meaning
// of at and known_at depends on other fields, so they are resolved after the whole body is read.
type bodyOfScreen struct {
	protocol.Backtest
	ranges      string // at, if it has a range of dates
	every       protocol.Every
	subject, by string
	returns     protocol.Returns     // without its Backtest
	saved       protocol.SavedScreen // its own fields, in POST /api/v2/tables
	panel       *Panel               // its own fields
}

// The fields of the endpoints: those of a screen, and their own.
var (
	backtestFields = withScreen(map[string]func(*bodyOfScreen, *reader){
		"at":      (*bodyOfScreen).readDates,
		"every":   (*bodyOfScreen).readEvery,
		"cursor":  (*bodyOfScreen).readCursor,
		"filters": (*bodyOfScreen).readFilters,
		"select":  func(b *bodyOfScreen, r *reader) { b.Select = readExactTexts(r) },
	})
	explainFields = withScreen(map[string]func(*bodyOfScreen, *reader){
		"subject": func(b *bodyOfScreen, r *reader) { b.subject = r.Text() },
		"filters": (*bodyOfScreen).readFilters,
	}, "notices")
	groupsFields = withScreen(map[string]func(*bodyOfScreen, *reader){
		"at":     (*bodyOfScreen).readDates,
		"every":  (*bodyOfScreen).readEvery,
		"cursor": (*bodyOfScreen).readCursor,
		"by":     func(b *bodyOfScreen, r *reader) { b.by = r.Text() },
	}, "top_per", "saved")
)

// withScreen returns fields with those of a screen, but for some.
func withScreen(fields map[string]func(*bodyOfScreen, *reader), without ...string) map[string]func(*bodyOfScreen, *reader) {
	fields["known_at"] = (*bodyOfScreen).readKnownAt
	for name, read := range screenFields {
		if fields[name] == nil {
			fields[name] = func(b *bodyOfScreen, r *reader) { read(&b.Screen, r) }
		}
	}
	for _, o := range screenoption.All {
		fields[o.Name] = func(b *bodyOfScreen, r *reader) { readOption(r, o.Field(&b.Screen)) }
	}
	for _, name := range without {
		delete(fields, name)
	}
	return fields
}

func readOption(r *reader, field any) {
	switch field := field.(type) {
	case *string:
		*field = r.OptionalText()
	case *[]string:
		*field = r.reportTypes(nil)
	case *protocol.Params:
		*field = r.params()
	case *bool:
		*field = r.OptionalBool()
	case *int:
		*field = int(r.OptionalInt())
	}
}

// readDates reads the field at of a screen: a time, a range of dates, or a list of times.
func (b *bodyOfScreen) readDates(r *reader) {
	b.At, b.Dates, b.ranges = protocol.Instant{}, nil, ""
	switch r.Peek() {
	case '"':
		if text := r.Text(); strings.Contains(text, "..") {
			b.ranges = text
		} else {
			b.At = r.asOf(r.asAt(r.timeOf(text, times.Span.Upper)))
		}
	case '[':
		readItems(r, protocol.MaxBacktestDates, func() {
			date := r.asOf(r.time(times.Span.Upper))
			if !date.Given {
				r.Fail("expected a date")
			}
			b.Dates = append(b.Dates, date.Seconds)
		})
		if len(b.Dates) == 0 {
			r.Fail("at least one date is required")
		}
	default:
		b.At = r.asOf(r.asAt(r.time(times.Span.Upper)))
	}
}

func (*bodyOfScreen) readCursor(r *reader) { r.readCursor() }

func (b *bodyOfScreen) readEvery(r *reader) {
	b.every = 0
	if text := r.OptionalText(); text != "" {
		var err error
		if b.every, err = protocol.ParseEvery(text); err != nil {
			r.Fail("found %.40q, %v", text, err)
		}
	}
}

func (b *bodyOfScreen) readKnownAt(r *reader) {
	b.KnownAt, b.Known, b.Lag = protocol.Instant{}, protocol.KnownUnsaid, 0
	if r.Peek(); !r.HasPrefix(`"at`) && !r.HasPrefix(`"latest`) {
		b.KnownAt = r.asOf(r.time(times.Span.Upper))
		return
	}
	text, ok := r.Text(), false
	if b.Known, b.Lag, ok = protocol.ParseKnowledge(text); !ok {
		r.Fail(`found %.40q, expected a date, "at", "at+30d", "at-1d" or "latest"`, text)
	}
}

// read reads a whole body. Unless it is a back-test, its Screen is then complete.
func (b *bodyOfScreen) read(r *reader, fields map[string]func(*bodyOfScreen, *reader)) error {
	b.Notices = r.Notices && fields["notices"] != nil
	if err := readFields(r, b, fields); err != nil {
		return err
	}
	r.bounds.KnownFollows = b.Known == protocol.KnownAtDate
	if err := b.expandRanges(); err != nil || b.Dates != nil {
		return err
	}
	if b.Saved != "" && !b.At.Given { // a relative known_at applies to the saved dates
		return nil
	}
	return b.SetKnowledge(b.Known, b.Lag)
}

// expandRanges sets Dates if at has a range.
func (b *bodyOfScreen) expandRanges() (err error) {
	if b.returns.TradingDays {
		b.Dates, err = times.TradingRange(b.ranges)
	} else if b.ranges != "" || b.every != 0 {
		b.Dates, err = times.Dates(b.ranges, b.every)
	}
	if err != nil {
		return FieldError("at", "%v", err)
	}
	return nil
}
