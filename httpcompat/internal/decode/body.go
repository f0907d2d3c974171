package decode

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// body has the fields of the body of a query, each spelling by itself. Its strings belong to the
// reader.
type body struct {
	ids, indicators, codes     []string
	subjects, keys             []string
	reportTypes, periods       []string
	method, topic, table       string
	field, orderBy, reportType string
	order                      protocol.Order
	offset, limit              int64
	timestamp, knownAt         protocol.Instant
	startDate, endDate         protocol.Instant
	startTime, endTime         protocol.Instant
	from, to                   protocol.Instant
	selection                  protocol.Selection
	oneType                    [1]string // reportType as a list
	where                      string    // a condition
	fresh                      string
	notices                    bool // they are requested
	superseded                 bool // every declaration is shown
	adjusted                   bool // for splits
	usual                      bool // the query names no indicators, and asks for the usual ones
	tellsMore                  bool // The response says whether rows follow the page of a ranking.
	noPeriods                  bool // The list of periods is present and empty.
}

// reset empties the body and keeps its memory, unless a list has grown large.
func (b *body) reset() {
	for _, list := range b.lists() {
		clear(*list) // they point into the previous request
		if *list = (*list)[:0]; cap(*list) > maxKeptItems {
			*list = nil
		}
	}
	*b = body{ids: b.ids, indicators: b.indicators, codes: b.codes, subjects: b.subjects, keys: b.keys,
		reportTypes: b.reportTypes, periods: b.periods}
}

func (b *body) lists() [7]*[]string {
	return [...]*[]string{&b.ids, &b.indicators, &b.codes, &b.subjects, &b.keys, &b.reportTypes, &b.periods}
}

// fieldSet maps the field names of one kind of body to their readers.
type fieldSet map[string]func(*body, *reader)

// union returns the fields of all sets.
func union(sets ...fieldSet) fieldSet {
	all := fieldSet{}
	for _, set := range sets {
		maps.Copy(all, set)
	}
	return all
}

// find returns the reader of a field, ignoring case as encoding/json does, or nil.
func (f fieldSet) find(field string) func(*body, *reader) {
	if read := f[field]; read != nil {
		return read
	}
	for name, read := range f {
		if strings.EqualFold(name, field) {
			return read
		}
	}
	return nil
}

// viewFields are the fields of every query.
var viewFields = fieldSet{
	"ids":             func(b *body, r *reader) { b.ids = r.List(b.ids) },
	"indicators":      func(b *body, r *reader) { b.indicators = r.List(b.indicators) },
	"indicator_codes": func(b *body, r *reader) { b.codes = r.List(b.codes) },
	"report_type":     func(b *body, r *reader) { b.reportType = r.OptionalText() },
	"report_types":    func(b *body, r *reader) { b.reportTypes = r.reportTypes(b.reportTypes) },
	"known_at":        func(b *body, r *reader) { b.knownAt = r.asKnownAt(r.timeOrZero(times.Span.Upper)) },
	"table":           func(b *body, r *reader) { b.table = r.name() },
	"method":          func(b *body, r *reader) { b.readMethod(r) },
}

// subjectFields are the fields with lists of subjects.
var subjectFields = fieldSet{
	"subjects":     func(b *body, r *reader) { b.subjects = r.subjects(b.subjects) },
	"subject_keys": func(b *body, r *reader) { b.keys = r.subjects(b.keys) },
}

// rankingFields are the fields of sorted and paged answers.
var rankingFields = fieldSet{
	"field":    func(b *body, r *reader) { b.field = r.OptionalText() },
	"order_by": func(b *body, r *reader) { b.orderBy = r.OptionalText() },
	"order":    func(b *body, r *reader) { b.order = readOrder(r) },
	"offset":   func(b *body, r *reader) { b.offset = r.OptionalInt() },
	"limit":    func(b *body, r *reader) { b.limit = r.OptionalInt() },
}

// timeFields are the fields that restrict a snapshot to a time.
var timeFields = fieldSet{
	"timestamp":  func(b *body, r *reader) { b.timestamp = r.asTimestamp(r.timestamp()) },
	"start_date": func(b *body, r *reader) { b.startDate = r.asFrom(r.time(times.Span.Lower)) },
	"end_date":   func(b *body, r *reader) { b.endDate = r.asTo(r.time(times.Span.Upper)) },
}

// spanFields are the ends of a range of report dates.
var spanFields = fieldSet{
	"from": func(b *body, r *reader) { b.from = r.asFrom(r.rangeEnd(times.Span.Lower)) },
	"to":   func(b *body, r *reader) { b.to = r.asTo(r.rangeEnd(times.Span.Upper)) },
}

// analysisFields are the fields that rankings share with screens.
var analysisFields = fieldSet{
	"where":   func(b *body, r *reader) { b.where = r.OptionalText() },
	"notices": func(b *body, r *reader) { b.notices = r.OptionalBool() },
}

// freshField is the field by which a ranking keeps overdue and delisted subjects.
var freshField = fieldSet{"fresh": func(b *body, r *reader) { b.fresh = r.OptionalText() }}

var selectionField = fieldSet{"selection": (*body).readSelection}

// nameTable reads a field with the table, which other fields may have too.
func (b *body) nameTable(r *reader) {
	name := r.name()
	if r.Legacy && name == "0" { // A typed client sends 0 for a field that it has not set.
		name = ""
	}
	if b.table != "" && name != "" && name != b.table {
		r.Fail("the table is %.40q here and %.40q in another field; specify only one", name, b.table)
	}
	if name != "" {
		b.table = name
	}
}

// read reads a whole body of the given fields.
func (b *body) read(r *reader, fields fieldSet) error {
	if r.Open('{', "a JSON object") {
		for first := true; r.Next('}', &first); {
			key := r.Key()
			r.Field = key
			if read := fields.find(key); read != nil {
				read(b, r)
			} else if r.Paged && key == "cursor" {
				r.readCursor()
			} else {
				r.ignore("", key, maps.Keys(fields))
			}
		}
	}
	return r.end()
}

// readMethod reads the form of subject keys, of which there is one.
func (b *body) readMethod(r *reader) {
	const only = "market:code"
	b.method = r.OptionalText()
	switch {
	case b.method == "" || b.method == only:
	case r.Legacy:
		r.noteIgnored("method", "")
	default:
		r.Fail("%.40q is not known; the only value is %q", b.method, only)
	}
}

// readOrder reads a whole number, whose sign counts, or "asc" or "desc"
// (docs/internals/spec/semantics.md, rules 10, 11).
func readOrder(r *reader) protocol.Order {
	what := ""
	if r.AtNumber() {
		what = r.Number()
	} else {
		what = strings.TrimSpace(r.OptionalText())
	}
	sign, number := signOf(what)
	switch {
	case number && sign > 0 || strings.EqualFold(what, "asc"):
		return protocol.Ascending
	case number || what == "" || strings.EqualFold(what, "desc"):
		return protocol.Descending
	}
	r.Fail(`order %.40q is not known; expected an integer (above 0 = ascending), "asc" or "desc"`, what)
	return protocol.Descending
}

// signOf returns the sign of a whole number of any size; ok is false for other texts.
func signOf(text string) (sign int, ok bool) {
	digits, negative := strings.CutPrefix(text, "-")
	if !negative {
		digits = strings.TrimPrefix(digits, "+")
	}
	for i := range len(digits) {
		if digits[i] < '0' || digits[i] > '9' {
			return 0, false
		}
		if digits[i] != '0' {
			sign = 1
		}
	}
	if negative {
		sign = -sign
	}
	return sign, digits != ""
}

// criterionFields are the fields of "selection".
var criterionFields = []string{"id", "topic", "subject", "keyword", "match"}

// readSelection reads the criterion for subjects.
func (b *body) readSelection(r *reader) {
	b.selection = protocol.Selection{}
	if r.Null() || !r.Open('{', "an object") {
		return
	}
	for first := true; r.Next('}', &first); {
		key := r.Key()
		switch known(key, criterionFields...) {
		case "id":
			b.selection.Kind = r.OptionalText()
		case "topic":
			b.selection.Topic = r.OptionalText()
		case "subject":
			b.selection.Subject = r.OptionalText()
		case "keyword":
			b.selection.Keyword = r.OptionalText()
		case "match":
			b.selection.Match = readMatch(r)
		default:
			r.ignore("selection.", key, slices.Values(criterionFields))
		}
	}
}

// fillView fills the view: table, indicators, report types and known_at.
func (b *body) fillView(v *protocol.View, with protocol.With) (err error) {
	*v = protocol.View{Table: b.table, KnownAt: b.knownAt, With: with}
	if v.IDs, err = agreed("ids", b.ids, "indicators", b.indicators); err != nil {
		return err
	}
	if v.IDs, err = agreed("ids or indicators", v.IDs, "indicator_codes", b.codes); err != nil {
		return err
	}
	var one []string
	if b.reportType != "" {
		b.oneType[0] = b.reportType
		one = b.oneType[:]
	}
	v.ReportTypes, err = agreed("report_type", one, "report_types", b.reportTypes)
	return err
}

// fillRanking fills field, order, offset and limit.
func (b *body) fillRanking(v *protocol.View, q *protocol.Ranking) error {
	*q = protocol.Ranking{Field: b.field, Order: b.order, Offset: int(b.offset), Limit: int(b.limit)}
	if b.field == "" {
		q.Field = b.orderBy
	} else if b.orderBy != "" && b.orderBy != b.field {
		return disagreement("field", "order_by")
	}
	if b.tellsMore || q.Limit == protocol.All {
		v.With |= protocol.WithMore
	}
	if q.Field == subjectKeyField {
		q.Field = protocol.SubjectKeyField
	}
	return nil
}

// subjectKeyField is the name by which clients of the reference sort by subject
// (http-compatibility.md, Parity).
const subjectKeyField = "subject_key"

// askedSubjects returns the subjects from either spelling.
func (b *body) askedSubjects() ([]string, error) {
	return agreed("subjects", b.subjects, "subject_keys", b.keys)
}

// span returns the range of a snapshot, from from and to or from start_date and end_date. If an end
// is given in both spellings they must agree (docs/internals/spec/semantics.md, rule 10). 0 means
// "not given", as for timestamp, since some clients send every field.
func (b *body) span() (span protocol.Range, err error) {
	if span.From, err = agreedTime("start_date", b.startDate, "from", b.from); err != nil {
		return span, err
	}
	span.To, err = agreedTime("end_date", b.endDate, "to", b.to)
	return span, err
}

// agreedTime returns a time that may be given in two fields.
func agreedTime(dayField string, day protocol.Instant, field string, at protocol.Instant) (protocol.Instant, error) {
	switch {
	case !at.Given || at.Seconds == 0:
		return day, nil
	case day.Given && day != at:
		return day, disagreement(field, dayField)
	}
	return at, nil
}

// FieldError returns the error about an invalid value of a field.
func FieldError(field, format string, args ...any) error {
	e := protocol.Errorf(protocol.CodeBadRequest, format, args...)
	e.Message = "field " + `"` + field + `": ` + e.Message
	return e
}

// readMatch reads how a keyword is compared.
func readMatch(r *reader) protocol.Match {
	switch what := r.OptionalText(); what {
	case "", "contains":
	case "exact":
		return protocol.MatchExact
	default:
		r.Fail(`match %.40q is not known; expected "contains" or "exact"`, what)
	}
	return protocol.MatchContains
}

// agreed returns the list of two spellings of one field. If both are given they must have the same
// items (docs/internals/spec/semantics.md, rule 10).
func agreed(nameA string, a []string, nameB string, b []string) ([]string, error) {
	switch {
	case len(b) == 0:
		return a, nil
	case len(a) == 0 || slices.Equal(a, b) || slices.Equal(distinct(a), distinct(b)):
		return b, nil
	}
	return nil, disagreement(nameA, nameB)
}

func disagreement(a, b string) error {
	return protocol.Errorf(protocol.CodeBadRequest, "%s and %s have different values; specify only one", a, b)
}

// distinct returns the items of a list without repetitions.
func distinct(list []string) []string {
	seen := make(map[string]bool, len(list))
	var out []string
	for _, s := range list {
		if !seen[s] {
			seen[s] = true
			out = append(out, strings.Clone(s))
		}
	}
	return out
}
